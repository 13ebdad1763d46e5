using System.Buffers;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Invocations;

internal sealed partial class InvocationHost
{
    /// <summary>
    /// Value of the triggering key, if the partition's owner sent the value with the event. The value
    /// is discarded if the function accesses other keys, takes a lock or calls a function before
    /// reading the value, because the value may then be out of date.
    /// </summary>
    private CarriedValue? Carried => _call.Claim?.Value;

    private void Note(KvKey key, in KvRead read, long began)
    {
        runner.Commits.Metrics.Got(Call.Address.App, began, read.Length);

        // If the function ran on another node, a small value of the triggering key would be sent with
        // the event and save a round trip. Record that saving even when the function runs on the
        // partition's owner, so that the cost of a remote run can be estimated.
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
