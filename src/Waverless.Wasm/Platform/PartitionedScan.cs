using System.Text;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Platform;

/// <summary>Scans every partition that can have keys of a range, not only that of the invocation.</summary>
internal static class PartitionedScan
{
    internal static KvPage Read(GuestContext guest, KvRange range)
    {
        HostQueue.Enter(guest);
        return HostWait.For(guest, ReadAsync(guest, range));
    }

    internal static ValueTask<KvPage> ReadAsync(GuestContext guest, KvRange range) =>
        guest.Host is INodeHost node && LayoutToMerge(node, range) is { } layout
            ? MergeAsync(guest, node, layout, range)
            : guest.Host.ScanAsync(range, guest.Cancellation);

    /// <summary>Returns null if one scan of the host covers the range.</summary>
    internal static KeyPartitioner? LayoutToMerge(INodeHost node, KvRange range)
    {
        if (QualifiedKey.TrySplit(range.From.Span, out var app, out var from) && !app.IsEmpty)
        {
            CheckShared(node, Encoding.ASCII.GetString(app), from, range);
            return null;
        }

        return node.Layouts is { Declared.IsKeyed: false, Stored: { Count: > 1 } layout }
            ? layout
            : null;
    }

    private static ValueTask<KvPage> MergeAsync(
        GuestContext guest,
        INodeHost node,
        KeyPartitioner layout,
        KvRange range
    )
    {
        var partitions = layout.PartitionsOf(range.From.Span, range.To.Span);

        // A host allows one operation at a time.
        var gate = new Gate(concurrency: 1, queueMax: int.MaxValue);
        return MergedScan.ReadPageAsync(layout, partitions, range, new KvLimits(), ScanAsync);

        async ValueTask<KvPage> ScanAsync(int number, KvRange part)
        {
            await gate.EnterAsync(CancellationToken.None);
            try
            {
                guest.ThrowIfInterrupted();
                var partition = layout.IdOf(number);
                return await node.ScanAsync(partition, part, isDetached: false, guest.Cancellation);
            }
            finally
            {
                gate.Exit();
            }
        }
    }

    // In another app with a manifest, the node reads only the partition of the range's first key.
    private static void CheckShared(
        INodeHost node,
        string app,
        ReadOnlySpan<byte> from,
        KvRange range
    )
    {
        if (
            AppLayouts.Of(node.Catalog, app)
            is not { Declared.IsKeyed: false, Stored: { Count: > 1 } layout }
        )
        {
            return;
        }

        var prefix = range.From.Span[..^from.Length];
        var to = range.To.Span.StartsWith(prefix) ? range.To.Span[prefix.Length..] : default;
        if (layout.PartitionsOf(from, to) is not [0])
        {
            throw PlatformException.InvalidArgument(
                $"The range can have keys in several partitions of the app '{app}'. Read single keys, or "
                    + "call a function of that app."
            );
        }
    }
}
