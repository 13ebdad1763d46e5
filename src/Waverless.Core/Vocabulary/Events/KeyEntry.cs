using System.Buffers;
using System.Globalization;
using System.Text;

namespace Waverless.Events;

/// <summary>
/// Encodes the keys and the priority of an event as the trace state entry <c>wvl=PARTITION,</c> or
/// <c>wvk=PARTITION,wvf=FAIRNESS;PRIORITY,</c>. The keys are escaped, and the priority has two hex digits.
/// A colon before the priority stands for <see cref="TraceRef.IsKeyImplied"/>.
/// </summary>
/// <remarks>
/// Earlier releases pass the entries on in HTTP headers, so they must be valid there. Earlier builds read
/// the first entry as the partition key, whatever its name. Only that name announces the second entry, so a
/// caller's trace state cannot supply one.
/// </remarks>
internal static class KeyEntry
{
    private const int PriorityBytes = 2;

    private static readonly SearchValues<char> Unreserved = SearchValues.Create(
        "-._~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
    );

    private static ReadOnlySpan<byte> Name => "wvl="u8;

    private static ReadOnlySpan<byte> NameBeforeFlow => "wvk="u8;

    private static ReadOnlySpan<byte> FlowName => ",wvf="u8;

    public static int Bytes(string? partitionKey, in TraceRef trace) =>
        Name.Length
        + Escape(partitionKey).Length
        + (
            trace.HasFlow
                ? Escape(trace.FairnessKey).Length + PriorityBytes + FlowName.Length + ";,".Length
                : ",".Length
        );

    /// <summary>Writes the entry, and returns its length.</summary>
    public static int Write(Span<byte> to, string? partitionKey, in TraceRef trace)
    {
        (trace.HasFlow ? NameBeforeFlow : Name).CopyTo(to);
        var at = Name.Length + Encoding.UTF8.GetBytes(Escape(partitionKey), to[Name.Length..]);
        if (trace.HasFlow)
        {
            FlowName.CopyTo(to[at..]);
            at += FlowName.Length;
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
        var hasFlow = state.StartsWith(NameBeforeFlow);
        var partitionKey = Unescape(TakeValue(ref state));
        var entry = hasFlow ? TakeValue(ref state) : default;
        var last = entry.Length - PriorityBytes - 1;
        if (
            last >= 0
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
                FairnessKey = Unescape(entry[..last]),
                Priority = priority,
                IsKeyImplied = entry[last] == ':',
            };
        }

        return partitionKey;
    }

    private static ReadOnlySpan<byte> TakeValue(scoped ref ReadOnlySpan<byte> state)
    {
        var end = state.IndexOf((byte)',');
        if (end < Name.Length)
        {
            return default;
        }

        var value = state[Name.Length..end];
        state = state[(end + 1)..];
        return value;
    }

    private static string Escape(string? key) =>
        key.AsSpan().ContainsAnyExcept(Unreserved) ? Uri.EscapeDataString(key!) : key ?? "";

    private static string? Unescape(ReadOnlySpan<byte> key) =>
        key.IsEmpty ? null : Uri.UnescapeDataString(Encoding.UTF8.GetString(key));
}
