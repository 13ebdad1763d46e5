using System.Buffers;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Invocations;

internal sealed partial class InvocationHost
{
    /// <summary>
    /// Value of the key that triggered the function. Null unless the node that owns the key sent the
    /// value with the event. An unread value is discarded when the function accesses other keys,
    /// takes a lock or calls a function, because the value may then be out of date.
    /// </summary>
    private CarriedValue? Carried => _call.Claim?.Value;

    private void Note(KvKey key, in KvRead read, long began)
    {
        runner.Commits.Metrics.Got(Call.Address.App, began, read.Length);

        // The traffic statistics estimate what it would cost to run the function on another node.
        // Such a node receives the triggering key's value with the event if the value is small.
        // Reading that value then needs no round trip.
        var travels = Call.Trigger == TriggerKind.KeySet && _ownKey.Is(key.Span);
        _traffic.Read(read.Length, travels && read.Length <= CarriedValue.BytesMax);
        _ownKey.Read(key.Span, read.Number);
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
