using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using static System.Text.Json.Serialization.Metadata.JsonMetadataServices;

namespace Waverless.Scripts.Grants;

/// <summary>Describes the .NET types whose JSON is a string in a fixed format.</summary>
internal static class TextFormats
{
    private const string Instant = "a date and time such as '2030-12-31T23:59:00Z'";

    /// <summary>Returns the format that a value lacks. Null if the value fits, or for other types.</summary>
    public static string? FindExpected(Type type, JsonElement json) =>
        type.Name switch
        {
            nameof(DateOnly) => Check(
                DateOnlyConverter,
                json,
                "a date without a time, such as '2030-12-31'"
            ),
            nameof(TimeOnly) => Check(TimeOnlyConverter, json, "a time such as '23:59:00'"),
            nameof(DateTime) => Check(DateTimeConverter, json, Instant),
            nameof(DateTimeOffset) => Check(DateTimeOffsetConverter, json, Instant),
            nameof(TimeSpan) => Check(TimeSpanConverter, json, "a duration as '[days.]hh:mm:ss'"),
            nameof(Guid) => Check(GuidConverter, json, "a UUID with hyphens"),
            nameof(Version) => Check(VersionConverter, json, "a version such as '1.2.3'"),
            nameof(Char) => Check(CharConverter, json, "a string of one character"),
            "Byte[]" => Check(ByteArrayConverter, json, "bytes, or a string in Base64"),
            _ => null,
        };

    private static string? Check<T>(JsonConverter<T> converter, JsonElement json, string format)
    {
        var reader = new Utf8JsonReader(JsonMarshal.GetRawUtf8Value(json));
        try
        {
            reader.Read();

            // These converters use no options.
            converter.Read(ref reader, typeof(T), options: null!);
            return null;
        }
        catch (Exception e)
            when (e is FormatException or InvalidOperationException or JsonException)
        {
            return format;
        }
    }
}
