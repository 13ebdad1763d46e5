using System.Buffers;
using Waverless.Kv;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Relocation;

namespace Waverless.Storage.Engine;

/// <summary>A consistent snapshot of one partition.</summary>
internal sealed class ReadSnapshot(
    IKeyspaceView view,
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
    ) =>
        new(
            Hidden?.Contains(area, key.Span) == true
                ? KvRead.Absent
                : ValueReader.Get(view, keys, area, key.Span, time, into)
        );

    /// <inheritdoc />
    public ValueTask<KvPage> ScanAsync(KvRange range, KeyArea area, CancellationToken ct) =>
        new(
            area == KeyArea.System && range.From.Span.StartsWith(SnapshotEvents.Prefix)
                ? SnapshotEvents.Scan(view, keys, range, limits)
            : area == KeyArea.System && range.From.Span.StartsWith(AcceptedEvents.Prefix)
                ? AcceptedEvents.ScanLast(view, keys)
            : area == KeyArea.System && range.From.Span.StartsWith(ExpiredKeys.Prefix)
                ? ExpiredKeys.Scan(view, keys, range, time, limits)
            : RangeReader.Scan(view, keys, area, range, time, limits, Hidden)
        );

    /// <inheritdoc />
    public void Dispose() => view.Dispose();
}
