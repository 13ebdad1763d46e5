using System.Text.Json;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>Marks the JSON of events from the management API, where a typo must not hold a run.</summary>
/// <remarks>
/// The mark is whitespace, which other readers ignore. Part of the disk format. A field would not work in a
/// rolling update: a host of 1.4.0 keeps only the name and the data when it forwards or stores an event, and
/// reads the last line of the header as the sender's partition key.
/// </remarks>
internal static class OutsideEvents
{
    private static ReadOnlySpan<byte> Suffix => "\n\r\t\n"u8;

    /// <summary>Marks an object or an array. Other data has no members, and stays unchanged.</summary>
    public static ReadOnlyMemory<byte> Mark(ReadOnlyMemory<byte> data)
    {
        // The mark must not turn a message into an object, which not every host can store.
        var room = MessageLimits.PayloadBytesMax - data.Length;
        if ((room >= 0 && room < Suffix.Length) || !HasMembers(data))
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
