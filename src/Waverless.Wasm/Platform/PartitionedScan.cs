using System.Text;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Platform;

/// <summary>Scans every partition that can have keys of a range, not only that of the invocation.</summary>
internal static class PartitionedScan
{
    internal static KvPage Read(GuestContext guest, KvRange range) =>
        guest.Host is INodeHost node && LayoutToMerge(node, range) is { } layout
            ? Merge(guest, node, layout, range)
            : HostWait.For(guest, guest.Host.ScanAsync(range, guest.Cancellation));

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

    private static KvPage Merge(
        GuestContext guest,
        INodeHost node,
        KeyPartitioner layout,
        KvRange range
    )
    {
        var partitions = layout.PartitionsOf(range.From.Span, range.To.Span);
        return HostWait.For(
            guest,
            MergedScan.ReadPageAsync(layout, partitions, range, new KvLimits(), ScanAsync)
        );

        // Completes before it returns, because a host allows one operation at a time.
        ValueTask<KvPage> ScanAsync(int number, KvRange part)
        {
            guest.ThrowIfInterrupted();
            return new(
                HostWait.For(
                    guest,
                    node.ScanAsync(layout.IdOf(number), part, isDetached: false, guest.Cancellation)
                )
            );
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
