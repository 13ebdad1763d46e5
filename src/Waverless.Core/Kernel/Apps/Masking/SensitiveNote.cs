using System.Collections.Immutable;

namespace Waverless.Apps;

/// <summary>
/// Names the sensitive fields of a failed event that its function's manifest lacks. The note is the last line
/// of the stack trace, which is stored with the event and sent to other nodes and to failure handlers.
/// </summary>
internal static class SensitiveNote
{
    private const string Prefix = "Sensitive fields: ";

    public static ImmutableArray<string> Read(string? trace) =>
        StartIn(trace) is { } start
            ? [.. trace![(start + Prefix.Length)..].Split(' ').Select(Uri.UnescapeDataString)]
            : [];

    /// <summary>Adds names to the note of a stack trace, which can be null.</summary>
    public static string? Add(string? trace, IEnumerable<string> names)
    {
        var all = string.Join(' ', Read(trace).Union(names).Select(Uri.EscapeDataString));
        var frames =
            StartIn(trace) is { } start ? trace![..start]
            : trace is null ? ""
            : trace + "\n";
        return all.Length == 0 ? trace : frames + Prefix + all;
    }

    /// <summary>Returns only the note of a stack trace. Null if there is none.</summary>
    public static string? Of(string? trace) => Add(null, Read(trace));

    private static int? StartIn(string? trace) =>
        trace?.LastIndexOf('\n') + 1 is { } start
        && trace.AsSpan(start).StartsWith(Prefix, StringComparison.Ordinal)
            ? start
            : null;
}
