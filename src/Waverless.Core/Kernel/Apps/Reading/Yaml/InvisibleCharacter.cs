using System.Globalization;

namespace Waverless.Apps.Reading;

/// <summary>
/// Finds invisible characters, such as no-break spaces, that are easily mistaken for a space.
/// </summary>
internal static class InvisibleCharacter
{
    /// <summary>
    /// Returns the index of the first invisible character, or -1 if there is none.
    /// </summary>
    public static int Find(ReadOnlySpan<char> text)
    {
        for (var at = 0; at < text.Length; at++)
        {
            if (IsInvisible(text[at]))
            {
                return at;
            }
        }

        return -1;
    }

    /// <summary>Returns the name of an invisible character, for use in error messages.</summary>
    public static string Describe(char character) =>
        character switch
        {
            '\u00A0' => "a no-break space (U+00A0)",
            '\u200B' => "a zero-width space (U+200B)",
            '\uFEFF' => "a byte order mark (U+FEFF)",
            _ => $"the invisible character U+{(int)character:X4}",
        };

    private static bool IsInvisible(char character) =>
        character > '\u007F'
        && CharUnicodeInfo.GetUnicodeCategory(character)
            is UnicodeCategory.SpaceSeparator
                or UnicodeCategory.LineSeparator
                or UnicodeCategory.ParagraphSeparator
                or UnicodeCategory.Format;
}
