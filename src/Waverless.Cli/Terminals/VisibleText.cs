using System.Globalization;
using System.Text;

namespace Waverless.Cli.Terminals;

/// <summary>
/// Escapes characters that could control a terminal or reorder its text. Escaping is needed because
/// the tool prints payloads, errors and keys that may come from untrusted callers.
/// </summary>
internal static class VisibleText
{
    /// <summary>
    /// Returns the text as a single line. Control characters are escaped, such as <c>\u001b</c>.
    /// </summary>
    public static string Line(string text) => Escape(text, isOneLine: true);

    /// <summary>Escapes the control characters in text, except line breaks and tabs.</summary>
    public static string Lines(string text) => Escape(text, isOneLine: false);

    /// <summary>
    /// Escapes the control characters in JSON, except line breaks and tabs. The result represents the
    /// same data, because the escaped characters can occur only inside JSON strings.
    /// </summary>
    public static string Json(string json) => Escape(json, isOneLine: false);

    private static string Escape(string text, bool isOneLine)
    {
        if (!text.Any(IsHidden))
        {
            return text;
        }

        var shown = new StringBuilder(text.Length + 16);
        for (var i = 0; i < text.Length; i++)
        {
            var c = text[i];
            if (!IsHidden(c))
            {
                shown.Append(c);
            }
            else if (c is '\n' or '\t')
            {
                shown.Append(isOneLine ? ' ' : c);
            }
            else if (c != '\r' || i + 1 == text.Length || text[i + 1] != '\n')
            {
                shown.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:x4}");
            }
        }

        return shown.ToString();
    }

    /// <summary>
    /// Returns whether a character is a control character or changes the direction of text.
    /// </summary>
    private static bool IsHidden(char c) =>
        char.IsControl(c)
        || c
            is '\u061C'
                or '\u200E'
                or '\u200F'
                or (>= '\u2028' and <= '\u202E')
                or (>= '\u2066' and <= '\u2069');
}
