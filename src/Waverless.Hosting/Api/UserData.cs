using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using Waverless.Serialization;

namespace Waverless.Hosting.Api;

/// <summary>Data of an application in a response: unchanged JSON, or other text as a string.</summary>
/// <remarks>A response has two members for such data. The second contains binary data as base64.</remarks>
[JsonConverter(typeof(Converter))]
internal sealed record UserData(ReadOnlyMemory<byte> Bytes, bool IsJson)
{
    /// <summary>Returns the data as JSON or text. Null if the data is binary.</summary>
    public static UserData? Of(ReadOnlyMemory<byte> bytes, bool mayBeJson = true) =>
        Utf8.IsValid(bytes.Span)
            ? new(bytes, mayBeJson && JsonSyntax.IsValid(bytes.Span, depthMax: 0))
            : null;

    /// <summary>Decodes UTF-8. Null if the data is binary.</summary>
    public static string? TextOf(ReadOnlySpan<byte> bytes) =>
        Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : null;

    /// <summary>Returns binary data. Null if the data is UTF-8.</summary>
    public static byte[]? BinaryOf(ReadOnlySpan<byte> bytes) =>
        Utf8.IsValid(bytes) ? null : bytes.ToArray();

    /// <summary>Encodes binary data. Null if the data is UTF-8.</summary>
    public static string? Base64Of(ReadOnlySpan<byte> bytes) =>
        Utf8.IsValid(bytes) ? null : Convert.ToBase64String(bytes);

    public override string ToString() => Encoding.UTF8.GetString(Bytes.Span);

    internal sealed class Converter : JsonConverter<UserData>
    {
        public override UserData Read(
            ref Utf8JsonReader reader,
            Type typeToConvert,
            JsonSerializerOptions options
        ) =>
            new(
                Encoding.UTF8.GetBytes(JsonElement.ParseValue(ref reader).GetRawText()),
                IsJson: true
            );

        public override void Write(
            Utf8JsonWriter writer,
            UserData value,
            JsonSerializerOptions options
        )
        {
            if (value.IsJson)
            {
                writer.WriteRawValue(value.Bytes.Span, skipInputValidation: true);
            }
            else
            {
                writer.WriteStringValue(value.Bytes.Span);
            }
        }
    }
}
