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

        // A small value of the triggering key can be sent with the event. This is recorded even on the
        // partition's owner, to estimate the cost of running the function on another node.
        var travels = Call.Trigger == TriggerKind.KeySet && _ownKey.Is(key.Span);
        _traffic.Read(read.Length, travels && read.Length <= CarriedValue.BytesMax);
        _ownKey.Read(key.Span, read.Number);
    }

    /// <summary>
    /// Returns the value that was sent with the event, for reads outside a transaction. Null if not
    /// available.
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
