using System.Buffers;
using Waverless.Kv;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Objects;
using Waverless.Storage.Relocation;

namespace Waverless.Storage.Engine;

/// <summary>A consistent snapshot of one partition.</summary>
internal sealed class ReadSnapshot(
    IKeyspaceView view,
    SnapshotChunks chunks,
    PartitionKeys keys,
    ulong number,
    ReadTime time,
    KvLimits limits
) : IReadSnapshot, ISnapshotIncarnation, IEarlySnapshot
{
    /// <inheritdoc />
    public required uint Incarnation { get; init; }

    /// <summary>Records that reads skip. Null if there are none.</summary>
    public HiddenRecords? Hidden { get; set; }

    /// <inheritdoc />
    public UnconfirmedState? Unconfirmed { get; set; }

    /// <inheritdoc />
    public ulong Number => number;

    /// <inheritdoc />
    public ValueTask<KvRead> GetAsync(
        KvKey key,
        KeyArea area,
        IBufferWriter<byte> into,
        CancellationToken ct
    )
    {
        if (Hidden?.Contains(area, key.Span) == true)
        {
            return new(KvRead.Absent);
        }

        return area == KeyArea.System && chunks.Find(view, key) is var (chunk, revision)
            ? chunks.GetAsync(chunk, revision, into, ct)
            : new(ValueReader.Get(view, keys, area, key.Span, time, into));
    }

    /// <inheritdoc />
    public ValueTask<KvPage> ScanAsync(KvRange range, KeyArea area, CancellationToken ct)
    {
        if (area == KeyArea.System && ScanVirtual(range) is { } special)
        {
            return new(special);
        }

        var page = RangeReader.Scan(view, keys, area, range, time, limits, Hidden);
        return SnapshotChunks.MayBeIn(range, area)
            ? chunks.ResolveAsync(view, page, limits.PageBytesMax, ct)
            : new(page);
    }

    /// <inheritdoc />
    public void Dispose()
    {
        view.Dispose();
        chunks.Dispose();
    }

    /// <summary>Scans the system keys that stand for other records. Null for any other range.</summary>
    private KvPage? ScanVirtual(KvRange range) =>
        range.From.Span switch
        {
            var start when start.StartsWith(SnapshotEvents.Prefix) => SnapshotEvents.Scan(
                view,
                keys,
                range,
                limits
            ),
            var start when start.StartsWith(AcceptedEvents.Prefix) => AcceptedEvents.ScanLast(
                view,
                keys
            ),
            var start when start.StartsWith(ExpiredKeys.Prefix) => ExpiredKeys.Scan(
                view,
                keys,
                range,
                time,
                limits
            ),
            _ => null,
        };
}
