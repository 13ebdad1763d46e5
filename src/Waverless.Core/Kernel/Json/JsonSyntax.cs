using System.Text.Json;

namespace Waverless.Serialization;

/// <summary>Recognizes JSON by its media type or by its text.</summary>
internal static class JsonSyntax
{
    public static bool IsJsonType(string mediaType)
    {
        var end = mediaType.IndexOf(';', StringComparison.Ordinal);
        var type = mediaType.AsSpan(0, end < 0 ? mediaType.Length : end).Trim();
        return type.Equals("application/json", StringComparison.OrdinalIgnoreCase)
            || type.EndsWith("+json", StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Returns whether the text is one JSON value. A depth of 0 means 64.</summary>
    public static bool IsValid(ReadOnlySpan<byte> text, int depthMax)
    {
        var reader = new Utf8JsonReader(text, new JsonReaderOptions { MaxDepth = depthMax });
        try
        {
            return reader.Read() && reader.TrySkip() && !reader.Read();
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <summary>Parses the whole text, because plain text can also begin with a bracket.</summary>
    public static bool IsObjectOrArray(ReadOnlySpan<byte> text, int depthMax) =>
        text.TrimStart(" \t\r\n"u8) is [(byte)'{' or (byte)'[', ..] && IsValid(text, depthMax);
}
