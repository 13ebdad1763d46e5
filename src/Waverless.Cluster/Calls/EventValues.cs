using System.Buffers;
using Google.Protobuf;
using Waverless.Apps;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Placement;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Cluster.Calls;

/// <summary>
/// Reads the value of the key that triggered an event, so that the value can be sent with the event
/// to another node. This saves a round trip, because most key-triggered functions read the value
/// first.
/// </summary>
/// <param name="engine">The node's local store.</param>
/// <param name="owners">The owners of the partitions.</param>
internal sealed class EventValues(IStorageEngine engine, PartitionOwners owners)
{
    /// <summary>
    /// Reads the current value of the key that triggered an event. Returns null if the value should
    /// not be sent with the event.
    /// </summary>
    public async ValueTask<GetReply?> ReadAsync(
        DeployedFunction function,
        PartitionId home,
        PendingEvent pending,
        CancellationToken ct
    )
    {
        if (
            !CanSendValue(pending.Record)
            || !owners.IsServed(home)
            || !function.ValuePrefetch.ShouldPrefetch()
        )
        {
            return null;
        }

        var into = new ArrayBufferWriter<byte>();
        KvRead read;
        try
        {
            var how = new ReadOptions(pending.Position.Revision);
            read = await engine.GetAsync(home, new KvKey(pending.Record.Key), how, into, ct);
        }
        catch (Exception failure) when (failure is StorageException or OperationCanceledException)
        {
            // Send the event without the value. The node that runs the event then reads the value itself.
            return null;
        }

        if (read.Length > CarriedValue.BytesMax)
        {
            function.ValuePrefetch.RecordUsage(wasOfUse: false);
            return null;
        }

        return read.DeadlineMs != 0
            ? null
            : new GetReply
            {
                Found = read.Found,
                Number = read.Number,
                Value = UnsafeByteOperations.UnsafeWrap(into.WrittenMemory),
            };
    }

    /// <summary>
    /// Records whether the function has read the value that was sent with its event.
    /// </summary>
    public static void RecordUsage(DeployedFunction function, RunReply reply)
    {
        if (reply.HasValueRead)
        {
            function.ValuePrefetch.RecordUsage(reply.ValueRead);
        }
    }

    /// <summary>
    /// Returns whether the value of an event's key can be sent with the event. False if the event
    /// already contains the value, or if the key belongs to another app.
    /// </summary>
    private static bool CanSendValue(EventRecord record) =>
        record.Kind == EventKind.KeySet
        && record.ValueFlags == EventFlags.None
        && !record.Key.Span.StartsWith("@"u8);
}
