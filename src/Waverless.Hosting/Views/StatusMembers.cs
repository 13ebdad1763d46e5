using System.Text.Json;
using System.Text.Unicode;

namespace Waverless.Hosting.Views;

/// <summary>Writes JSON properties for the status of jobs and workflows.</summary>
internal static class StatusMembers
{
    /// <summary>Writes a time unless it is null.</summary>
    public static void WriteIfAny(this Utf8JsonWriter json, string name, DateTimeOffset? time)
    {
        if (time is { } known)
        {
            json.WriteString(name, known);
        }
    }

    /// <summary>Writes a string unless it is null.</summary>
    public static void WriteIfAny(this Utf8JsonWriter json, string name, string? text)
    {
        if (text is not null)
        {
            json.WriteString(name, text);
        }
    }

    /// <summary>
    /// Writes bytes as a JSON member. Valid JSON is written unchanged, and other text as a string.
    /// Binary data is written as base64, and <c>Base64</c> is appended to the member's name.
    /// </summary>
    /// <param name="json">The writer, positioned within an object.</param>
    /// <param name="name">Name of the member.</param>
    /// <param name="content">The bytes.</param>
    /// <param name="mayBeJson">Whether valid JSON is written unchanged.</param>
    public static void WriteContent(
        this Utf8JsonWriter json,
        string name,
        ReadOnlySpan<byte> content,
        bool mayBeJson
    )
    {
        if (mayBeJson && IsJson(content))
        {
            json.WritePropertyName(name);
            json.WriteRawValue(content, skipInputValidation: true);
        }
        else if (Utf8.IsValid(content))
        {
            json.WriteString(name, content);
        }
        else
        {
            json.WriteBase64String(name + "Base64", content);
        }
    }

    private static bool IsJson(ReadOnlySpan<byte> text)
    {
        var reader = new Utf8JsonReader(text);
        try
        {
            return reader.Read() && reader.TrySkip() && !reader.Read();
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
