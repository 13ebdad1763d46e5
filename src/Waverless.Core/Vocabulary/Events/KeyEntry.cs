using System.Buffers;
using System.Globalization;
using System.Text;

namespace Waverless.Events;

/// <summary>
/// Encodes the keys and the priority of an event as the trace state entry <c>wvl=PARTITION,</c> or
/// <c>wvl=PARTITION;FAIRNESS;PRIORITY,</c>. The keys are escaped, and the priority has two hex digits.
/// A colon before the priority stands for <see cref="TraceRef.IsKeyImplied"/>.
/// </summary>
/// <remarks>Earlier releases pass the entry on in HTTP headers, so it must be valid there.</remarks>
internal static class KeyEntry
{
    private const int PriorityBytes = 2;

    private static readonly SearchValues<char> Unreserved = SearchValues.Create(
        "-._~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
    );

    private static ReadOnlySpan<byte> Name => "wvl="u8;

    public static int Bytes(string? partitionKey, in TraceRef trace) =>
        Name.Length
        + Escape(partitionKey).Length
        + (
            trace.HasFlow
                ? Escape(trace.FairnessKey).Length + PriorityBytes + ";;,".Length
                : ",".Length
        );

    /// <summary>Writes the entry, and returns its length.</summary>
    public static int Write(Span<byte> to, string? partitionKey, in TraceRef trace)
    {
        Name.CopyTo(to);
        var at = Name.Length + Encoding.UTF8.GetBytes(Escape(partitionKey), to[Name.Length..]);
        if (trace.HasFlow)
        {
            to[at++] = (byte)';';
            at += Encoding.UTF8.GetBytes(Escape(trace.FairnessKey), to[at..]);
            to[at++] = (byte)(trace.IsKeyImplied ? ':' : ';');
            to[at++] = "0123456789abcdef"u8[trace.Priority >> 4];
            to[at++] = "0123456789abcdef"u8[trace.Priority & 15];
        }

        to[at] = (byte)',';
        return at + 1;
    }

    /// <summary>Moves the entry from a trace state into a trace, and returns the partition key.</summary>
    public static string? Take(scoped ref ReadOnlySpan<byte> state, ref TraceRef trace)
    {
        var end = state.IndexOf((byte)',');
        if (end < Name.Length)
        {
            return null;
        }

        var entry = state[Name.Length..end];
        state = state[(end + 1)..];
        var (first, last) = (entry.IndexOf((byte)';'), entry.Length - PriorityBytes - 1);
        if (
            first >= 0
            && first < last
            && byte.TryParse(
                entry[(last + 1)..],
                NumberStyles.AllowHexSpecifier,
                CultureInfo.InvariantCulture,
                out var priority
            )
        )
        {
            trace = trace with
            {
                FairnessKey = Unescape(entry[(first + 1)..last]),
                Priority = priority,
                IsKeyImplied = entry[last] == ':',
            };
            entry = entry[..first];
        }

        return Unescape(entry);
    }

    private static string Escape(string? key) =>
        key.AsSpan().ContainsAnyExcept(Unreserved) ? Uri.EscapeDataString(key!) : key ?? "";

    private static string? Unescape(ReadOnlySpan<byte> key) =>
        key.IsEmpty ? null : Uri.UnescapeDataString(Encoding.UTF8.GetString(key));
}
