using System.Text.Json;

namespace Waverless.Binary;

/// <summary>Recognizes JSON in data that has no media type.</summary>
internal static class JsonSyntax
{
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
