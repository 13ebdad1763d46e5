using System.Text.RegularExpressions;

namespace Waverless.Apps.Reading;

/// <summary>
/// Finds placeholders written in the syntax of other tools, such as <c>:id</c>. A key pattern
/// treats them as literal text, so such a pattern would match no real key.
/// </summary>
internal static partial class PlaceholderCorrection
{
    /// <summary>
    /// Returns the pattern with corrected placeholders, or null if there is nothing to correct.
    /// </summary>
    public static string? Correct(string pattern)
    {
        var meant = Invisible().Replace(pattern, "").Trim();
        meant = Quoted().Replace(meant, "$1");
        meant = Rest().Replace(meant, "{*}");
        meant = Placeholder().Replace(meant, "{}");
        return meant == pattern ? null : meant;
    }

    [GeneratedRegex(@"[\p{Zs}\p{Zl}\p{Zp}\p{Cf}-[ ]]")]
    private static partial Regex Invisible();

    /// <summary>Matches typographic quotes, which YAML treats as part of the text.</summary>
    [GeneratedRegex("^[\u2018\u201A\u201C\u201E\u00AB](.+)[\u2018\u2019\u201C\u201D\u00BB]$")]
    private static partial Regex Quoted();

    /// <summary>Matches a trailing <c>**</c>, as in <c>log/**</c>.</summary>
    [GeneratedRegex(@"(?<=[/:._])\*\*$")]
    private static partial Regex Rest();

    /// <summary>
    /// Matches <c>*</c>, <c>&lt;id&gt;</c>, <c>[id]</c>, <c>{id}</c>, <c>$id</c>, <c>${id}</c> and
    /// <c>%s</c>, and also <c>:id</c> at the start of a part of the key.
    /// </summary>
    [GeneratedRegex(
        @"(?<!\{)\*+|<[^<>]+>|\[[^\[\]]+\]|\$?\{[A-Za-z_]\w*\}|\$[A-Za-z_]\w*|%[sdiu](?![A-Za-z0-9])"
            + @"|(?<=^|[_/.]):[A-Za-z_][A-Za-z0-9]*"
    )]
    private static partial Regex Placeholder();
}
