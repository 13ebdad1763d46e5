using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Wasm.Platform;

/// <summary>Checks and converts the numbers and texts that a guest passes.</summary>
internal static class GuestArguments
{
    // The end of the year 9999.
    private const long MillisecondsMax = 253_402_300_799_999;

    /// <summary>The priorities, in the order in which guests number them.</summary>
    internal static ImmutableArray<MessagePriority> Priorities { get; } =
    [MessagePriority.Low, MessagePriority.Normal, MessagePriority.High];

    internal static long InRange(long value, long least, long most, string name) =>
        value >= least && value <= most
            ? value
            : throw PlatformException.InvalidArgument(
                $"The {name} is {value}; expected {least} to {most}."
            );

    internal static TimeSpan Duration(long? ms, string name, long least = 0) =>
        TimeSpan.FromMilliseconds(InRange(ms ?? 0, least, MillisecondsMax, name));

    internal static DateTimeOffset Time(long ms, string name) =>
        DateTimeOffset.FromUnixTimeMilliseconds(InRange(ms, 1, MillisecondsMax, name));

    internal static MessagePriority? Priority(long? number) =>
        number is { } index
            ? Priorities[(int)InRange(index, 0, Priorities.Length - 1, "priority")]
            : null;

    internal static MisfirePolicy Misfire(long? number) =>
        InRange(number ?? 0, 0, 2, "misfire policy") switch
        {
            0 => MisfirePolicy.Last,
            1 => MisfirePolicy.Skip,
            _ => MisfirePolicy.All,
        };

    internal static ReadOnlySpan<byte> Bounded(ReadOnlySpan<byte> bytes, string name) =>
        bytes.Length <= PlatformLimits.TextBytesMax
            ? bytes
            : throw PlatformException.TooLarge(
                $"'{name}' has {bytes.Length} bytes; expected at most {PlatformLimits.TextBytesMax}."
            );

    /// <summary>Copies a key, because the node can keep it after the guest's memory has changed.</summary>
    internal static KvKey Key(ReadOnlySpan<byte> key) => new(Bounded(key, "key").ToArray());

    internal static string Text(ReadOnlySpan<byte> text, string name) =>
        Utf8.IsValid(Bounded(text, name))
            ? Encoding.UTF8.GetString(text)
            : throw PlatformException.InvalidArgument($"'{name}' is not valid UTF-8.");

    /// <summary>Decodes text for a log or an error, which is never refused.</summary>
    internal static string Excerpt(ReadOnlySpan<byte> text) =>
        Encoding.UTF8.GetString(text[..Math.Min(text.Length, PlatformLimits.TextBytesMax)]);

    /// <summary>Checks and copies JSON, so that the sender fails instead of the receiver.</summary>
    internal static byte[] Json(ReadOnlySpan<byte> json, string name)
    {
        try
        {
            var reader = new Utf8JsonReader(json);
            while (!json.IsEmpty && reader.Read())
            {
                reader.Skip();
            }

            return json.ToArray();
        }
        catch (JsonException invalid)
        {
            throw PlatformException.InvalidArgument(
                $"'{name}' is not valid JSON: {invalid.Message}"
            );
        }
    }
}
