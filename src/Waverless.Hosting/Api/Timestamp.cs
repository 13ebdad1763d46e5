using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Waverless.Hosting.Api;

/// <summary>A time in ISO 8601 format. Keeps its text when a node forwards it.</summary>
[JsonConverter(typeof(Converter))]
internal readonly record struct Timestamp(string Text)
{
    /// <summary>The time. Null if the text is missing or invalid.</summary>
    public DateTimeOffset? Time =>
        DateTimeOffset.TryParse(Text, CultureInfo.InvariantCulture, out var time) ? time : null;

    public static implicit operator Timestamp(DateTimeOffset time) => Utc(time);

    /// <summary>Formats a time in UTC with milliseconds. Such texts sort by time.</summary>
    public static Timestamp Utc(DateTimeOffset time) =>
        new(time.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture));

    /// <summary>Formats a time with its offset and all significant digits.</summary>
    public static Timestamp Exact(DateTimeOffset time) =>
        new(time.ToString("yyyy-MM-ddTHH:mm:ss.FFFFFFFzzz", CultureInfo.InvariantCulture));

    /// <summary>Formats a deadline in Unix milliseconds. Returns null for 0.</summary>
    public static Timestamp? OfDeadline(long ms) =>
        ms > 0 ? Utc(DateTimeOffset.FromUnixTimeMilliseconds(ms)) : null;

    internal sealed class Converter : JsonConverter<Timestamp>
    {
        public override Timestamp Read(
            ref Utf8JsonReader reader,
            Type typeToConvert,
            JsonSerializerOptions options
        ) => new(reader.GetString() ?? "");

        public override void Write(
            Utf8JsonWriter writer,
            Timestamp value,
            JsonSerializerOptions options
        ) => writer.WriteStringValue(value.Text);
    }
}
