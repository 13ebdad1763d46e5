using System.Buffers;
using Waverless.Kv;

namespace Waverless.History;

/// <summary>
/// Reads past values and changes of keys in this node's partitions, as far back as the change log
/// reaches.
/// </summary>
internal sealed class KeyHistory(IStorageEngine engine)
{
    /// <summary>Whether the engine can list the changes of a key. Custom engines cannot.</summary>
    public bool HasChanges => engine.As<IChangeHistory>() is not null;

    /// <summary>Returns the changes of a key, newest first.</summary>
    public KeyChanges Read(PartitionId p, KvKey key, in ChangeQuery query) =>
        engine.As<IChangeHistory>() is { } log
            ? log.ReadChanges(p, key.Utf8, query)
            : new KeyChanges([], ulong.MaxValue, IsCovered: false, IsLast: true);

    /// <summary>Returns the number of the latest revision of a partition.</summary>
    public async ValueTask<ulong> GetRevisionAsync(PartitionId p, CancellationToken ct)
    {
        using var now = await engine.SnapshotAsync(p, default, ct);
        return now.Number;
    }

    /// <summary>
    /// Returns the value that a key had at a past revision or a past time, whichever is earlier.
    /// The time is in Unix milliseconds of the store's clock.
    /// </summary>
    public async ValueTask<PastValue> AsOfAsync(
        PartitionId p,
        KvKey key,
        ulong upTo,
        long untilMs,
        CancellationToken ct
    )
    {
        var found = Read(p, key, new ChangeQuery(upTo, untilMs, 1));
        var value = new ArrayBufferWriter<byte>();
        var now = await engine.GetAsync(p, key, default, value, ct);
        if (found.Changes is [var change, ..])
        {
            return change switch
            {
                { Kind: not KvChangeKind.Set } => new(PastState.Absent, change.Number, null),
                { Value: { } kept } => Of(change.Number, kept) with
                {
                    DeadlineMs = change.DeadlineMs,
                },
                // The value was too long for the change log, but it may still be the current value.
                _ when now.Found && now.Number == change.Number => Of(
                    now.Number,
                    value.WrittenSpan
                ),
                _ => new(PastState.ValueNotKept, change.Number, null),
            };
        }

        // The change log has no entry for the key up to the requested time. Return the current
        // value if it is older than the log and is known to have existed at the requested time.
        if (
            now.Found
            && now.Number <= found.Floor
            && (found.IsCovered || (untilMs == long.MaxValue && now.Number <= upTo))
        )
        {
            return Of(now.Number, value.WrittenSpan);
        }

        var isAbsent =
            found.IsCovered
            && (found.Floor == 0 || Read(p, key, ChangeQuery.Newest) is { Changes: [] });
        return new PastValue(isAbsent ? PastState.Absent : PastState.BeforeLog, 0, null);
    }

    /// <summary>
    /// Converts a stored value to a <see cref="PastValue"/>. The content of a past blob is not
    /// available, because its chunks are deleted when the key changes.
    /// </summary>
    private static PastValue Of(ulong number, ReadOnlySpan<byte> value) =>
        BlobDescriptor.Decode(value) is null
            ? new PastValue(PastState.Present, number, value.ToArray())
            : new PastValue(PastState.ValueNotKept, number, null);
}
