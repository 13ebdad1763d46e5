namespace Waverless.Runtime.Managed;

/// <summary>
/// Parses key patterns with named placeholders. <c>orders_{id}</c> stands for the pattern
/// <c>orders_{}</c>, and <c>files_{*path}</c> for <c>files_{*}</c>. This file is also compiled into
/// the source generator, so it must be compatible with netstandard2.0.
/// </summary>
internal static class KeyTemplateSyntax
{
    /// <summary>Splits a template into a key pattern and the names of its placeholders.</summary>
    /// <param name="text">Template to split.</param>
    /// <param name="pattern">Pattern without names. It is not validated.</param>
    /// <param name="names">
    /// Names of the placeholders in order. Null for a placeholder without a name.
    /// </param>
    /// <returns>
    /// Null if the template is valid. Otherwise, a phrase that completes "the key pattern ...".
    /// </returns>
    public static string? Split(string text, out string pattern, out List<string?> names)
    {
        pattern = text;
        names = [];
        var plain = new System.Text.StringBuilder(text.Length);
        for (var at = 0; at < text.Length; )
        {
            var close = text[at] == '{' ? text.IndexOf('}', at) : -1;
            if (close < 0)
            {
                plain.Append(text[at++]);
                continue;
            }

            var isRest = text[at + 1] == '*';
            var start = at + (isRest ? 2 : 1);
            var name = text.Substring(start, close - start);
            if (name.Length > 0 && !IsIdentifier(name))
            {
                return $"has a placeholder '{name}', which is not a valid name";
            }

            if (name.Length > 0 && names.Contains(name))
            {
                return $"contains the placeholder '{name}' twice";
            }

            names.Add(name.Length == 0 ? null : name);
            plain.Append(isRest ? "{*}" : "{}");
            at = close + 1;
        }

        pattern = plain.ToString();
        return null;
    }

    private static bool IsIdentifier(string name)
    {
        foreach (var c in name)
        {
            if (!char.IsLetterOrDigit(c) && c != '_')
            {
                return false;
            }
        }

        return !char.IsDigit(name[0]);
    }
}
