using System.Text;
using System.Text.Unicode;

namespace Waverless.Hosting.Views;

/// <summary>Creates the previews of values in lists.</summary>
internal static class ValuePreview
{
    /// <summary>Maximum number of characters in the preview of a value.</summary>
    public const int CharsMax = 200;

    /// <summary>Returns the beginning of a value. Null if the value is not text.</summary>
    public static string? Of(ReadOnlySpan<byte> value)
    {
        if (!Utf8.IsValid(value) || value.Contains((byte)0))
        {
            return null;
        }

        // A character has at most 4 bytes. An incomplete character at the end is removed.
        var text = Encoding.UTF8.GetString(value[..Math.Min(value.Length, CharsMax * 4)]);
        text = text[..Math.Min(text.Length, CharsMax)].TrimEnd('\uFFFD');
        var isCut = text.Length > 0 && char.IsHighSurrogate(text[^1]);
        return isCut ? text[..^1] : text;
    }
}
