using System.Buffers;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Invocations;

internal sealed partial class InvocationHost
{
    /// <summary>
    /// Value of the triggering key. Null unless the key's owner sent the value with the event. The
    /// value is discarded when the function accesses another key, takes a lock or calls a function,
    /// because the value may then be stale.
    /// </summary>
    private CarriedValue? Carried => _call.Claim?.Value;

    private void RecordRead(KvKey key, in KvRead read, long began)
    {
        runner.Commits.Metrics.RecordGet(Call.Address.App, began, read.Length);

        // Count the round trips that the function would need if it did not run on the key's owner.
        // Reading the triggering key may cost no round trip: if the key's value is small, the owner
        // sends the value with the event.
        var travels = Call.Trigger == TriggerKind.KeySet && _ownKey.Is(key.Span);
        _traffic.RecordRead(read.Length, travels && read.Length <= CarriedValue.BytesMax);
        _ownKey.RecordRead(key.Span, read.Number);
    }

    /// <summary>
    /// Returns the value of a key if that value was sent with the event, otherwise null. Used for
    /// reads outside a transaction.
    /// </summary>
    private KvRead? TakeCarried(PartitionId partition, KvKey key, IBufferWriter<byte> into)
    {
        if (partition == Call.Home)
        {
            return Carried?.Take(key, into);
        }

        Carried?.Drop();
        return null;
    }

    private void DropStale()
    {
        if (_call.Rerun is not null)
        {
            // The previous run had a conflict, so the value may be out of date.
            Carried?.Drop();
        }
    }
}
