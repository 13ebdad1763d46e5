using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>Scans every partition that can have keys of a range, in apps without partition keys.</summary>
internal sealed class MergingScanRouter : IScanRouter
{
    public ValueTask<KvPage> ScanAsync(InvocationRun run, KvRange range, CancellationToken ct)
    {
        var scan = new QualifiedScan(run.Commits, run.Call.Home, range);
        return
            AppLayouts.Of(run.Catalog, scan.Partition.App)
                is { Declared.IsKeyed: false, Stored: { Count: > 1 } layout }
            ? ScanAllAsync(run, layout, scan, range, ct)
            : new InvocationReads(run).ScanAsync(null, range, isDetached: false, ct);
    }

    private static ValueTask<KvPage> ScanAllAsync(
        InvocationRun run,
        KeyPartitioner layout,
        in QualifiedScan scan,
        KvRange range,
        CancellationToken ct
    )
    {
        var reads = new InvocationReads(run);
        var partitions = layout.PartitionsOf(scan.Range.From.Span, scan.Range.To.Span);
        if (scan.Range.From == range.From)
        {
            return MergedScan.ReadPageAsync(
                layout,
                partitions,
                range,
                run.Commits.Limits,
                (number, part) => reads.ScanAsync(layout.IdOf(number), part, isDetached: false, ct)
            );
        }

        if (partitions is not [0])
        {
            throw new InvocationRefusedException(
                InvocationStatus.PermissionDenied,
                $"The range can have keys in several partitions of the app '{scan.Partition.App}'. Read "
                    + "single keys, or call a function of that app."
            );
        }

        return reads.ScanAsync(null, range, isDetached: false, ct);
    }
}
