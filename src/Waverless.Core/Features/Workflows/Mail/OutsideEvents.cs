using System.Text.Json;

namespace Waverless.Workflows;

/// <summary>Marks the JSON of events from the management API, where a typo must not hold a run.</summary>
/// <remarks>
/// The mark is whitespace, so it travels with the data, and other readers ignore it. Part of the disk format.
/// </remarks>
internal static class OutsideEvents
{
    private static ReadOnlySpan<byte> Suffix => "\n\r\t\n"u8;

    /// <summary>Marks an object or an array. Other data has no members, and stays unchanged.</summary>
    public static ReadOnlyMemory<byte> Mark(ReadOnlyMemory<byte> data)
    {
        if (data.Length > WorkflowLimits.ResultBytesMax - Suffix.Length || !HasMembers(data))
        {
            return data;
        }

        byte[] marked = [.. data.Span, .. Suffix];
        return marked;
    }

    public static bool IsMarked(ReadOnlyMemory<byte> data) => data.Span.EndsWith(Suffix);

    public static ReadOnlyMemory<byte> Unmark(ReadOnlyMemory<byte> data) =>
        IsMarked(data) ? data[..^Suffix.Length] : data;

    private static bool HasMembers(ReadOnlyMemory<byte> data)
    {
        try
        {
            using var json = JsonDocument.Parse(data);
            return json.RootElement.ValueKind is JsonValueKind.Object or JsonValueKind.Array;
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
