using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using System.Text.Unicode;

namespace Waverless.Serialization;

/// <summary>Default JSON settings of .NET code: the web defaults of System.Text.Json.</summary>
internal static class WebJson
{
    public const string MediaType = "application/json";

    public const string ReflectionWarning = "JSON by reflection; pass a JsonTypeInfo<T> instead.";

    public static JsonSerializerOptions Options
    {
        [RequiresUnreferencedCode(ReflectionWarning)]
        [RequiresDynamicCode(ReflectionWarning)]
        get => JsonSerializerOptions.Web;
    }

    /// <summary>Returns the JSON metadata of a type.</summary>
    /// <exception cref="NotSupportedException">The type cannot be serialized as JSON.</exception>
    /// <exception cref="InvalidOperationException">
    /// The type has conflicting JSON attributes.
    /// </exception>
    [RequiresUnreferencedCode(ReflectionWarning)]
    [RequiresDynamicCode(ReflectionWarning)]
    public static JsonTypeInfo<T> TypeOf<T>() => (JsonTypeInfo<T>)Options.GetTypeInfo(typeof(T));

    /// <summary>Returns the JSON metadata of a value's run-time type.</summary>
    [RequiresUnreferencedCode(ReflectionWarning)]
    [RequiresDynamicCode(ReflectionWarning)]
    public static JsonTypeInfo TypeOf(object? value) =>
        Options.GetTypeInfo(value?.GetType() ?? typeof(object));

    /// <summary>Serializes a payload by its run-time type.</summary>
    /// <exception cref="NotSupportedException">The JSON would be read as another value.</exception>
    [RequiresUnreferencedCode(ReflectionWarning)]
    [RequiresDynamicCode(ReflectionWarning)]
    public static byte[] Write(object? value, LossPolicy losses) =>
        JsonCodec.Of(TypeOf(value)).WritePayload(value, isDeclared: false, losses);

    /// <summary>Reads the response of a function. Text that is not JSON is accepted for strings.</summary>
    /// <exception cref="JsonException">The body is not valid for the type.</exception>
    public static T? Read<T>(ReadOnlySpan<byte> body, string? contentType, JsonTypeInfo<T> type) =>
        typeof(T) == typeof(string) && IsText(body, contentType)
            ? (T)(object)Encoding.UTF8.GetString(body)
        : body.IsEmpty ? default
        : JsonCodec.Read(body, type);

    /// <summary>Returns whether a body is text, as opposed to a JSON string, null or other bytes.</summary>
    private static bool IsText(ReadOnlySpan<byte> body, string? contentType)
    {
        if (contentType?.StartsWith("text/", StringComparison.OrdinalIgnoreCase) == true)
        {
            return true;
        }

        return !body.IsEmpty && Utf8.IsValid(body) && !IsJsonString(body);
    }

    /// <summary>Returns whether bytes are one JSON string or <c>null</c>.</summary>
    public static bool IsJsonString(ReadOnlySpan<byte> json)
    {
        if (json.TrimStart(" \t\r\n"u8) is not [(byte)'"' or (byte)'n', ..])
        {
            return false;
        }

        try
        {
            var reader = new Utf8JsonReader(json);
            return reader.Read() && !reader.Read();
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
