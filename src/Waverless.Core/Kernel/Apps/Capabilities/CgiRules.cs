using System.Text;
using System.Text.RegularExpressions;

namespace Waverless.Apps;

/// <summary>Recognizes CGI programs whose manifest does not set <c>answer</c>.</summary>
internal static partial class CgiRules
{
    /// <summary>Maximum length of the headers, in bytes.</summary>
    public const int HeadBytes = 32 << 10;

    public const string Advice =
        "Add 'answer: cgi' to the function's HTTP trigger, or 'answer: body' to send the headers as text";

    /// <summary>Returns whether a <c>spin.toml</c> has an executor of the type <c>wagi</c>.</summary>
    public static bool DeclaresWagi(ReadOnlySpan<byte> toml)
    {
        var (first, second, isInExecutor) = ("", "", false);
        for (
            var match = TomlToken().Match(Encoding.UTF8.GetString(toml));
            match.Success;
            match = match.NextMatch()
        )
        {
            var token = match.Value.Trim('"', '\'');
            switch (first, second, token)
            {
                case ("type", "=", "wagi") when isInExecutor:
                    return true;
                case ("executor", "=", "{") or (_, "executor", "." or "]"):
                    isInExecutor = true;
                    break;
                case ("type", "=", _):
                    isInExecutor = false;
                    break;
            }

            (first, second) = (second, token);
        }

        return false;
    }

    // An unclosed string also matches, which keeps the time linear.
    [GeneratedRegex(
        """"#.*|"""[\s\S]*?(?:(?<!\\)"{3,5}|\z)|'{3}[\s\S]*?(?:'{3,5}|\z)|""""
            + """(?m:".*?(?:"(?<=[^\\](?:\\\\)*")|$))|'[^'\n]*'?|[\w-]+|\S"""
    )]
    private static partial Regex TomlToken();
}
