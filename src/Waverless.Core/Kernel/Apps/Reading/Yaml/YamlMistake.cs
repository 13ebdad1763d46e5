using System.Text.RegularExpressions;

namespace Waverless.Apps.Reading;

/// <summary>
/// Describes a common mistake in invalid YAML. The description is clearer than the parser's error,
/// which points to the place where parsing stopped.
/// </summary>
/// <param name="Line">Line number, starting at 1.</param>
/// <param name="Column">Column number, starting at 1.</param>
/// <param name="Message">Description of the mistake.</param>
/// <param name="Expected">Expected content.</param>
internal sealed partial record YamlMistake(int Line, int Column, string Message, string Expected)
{
    /// <summary>Characters with a special meaning at the start of a YAML value.</summary>
    private const string Indicators = "*@&!%`";

    /// <summary>
    /// Finds the first common mistake in YAML that the parser rejected. Returns null if none is found.
    /// </summary>
    public static YamlMistake? Find(string text)
    {
        var blockIndent = -1;
        foreach (var (index, line) in text.Split('\n').Index())
        {
            var content = line.TrimEnd('\r');
            var indent = content.Length - content.TrimStart().Length;
            if (indent == content.Length || (blockIndent >= 0 && indent > blockIndent))
            {
                continue;
            }

            if (FindIn(content, index + 1) is { } fault)
            {
                return fault;
            }

            blockIndent = BlockText().IsMatch(content) ? indent : -1;
        }

        return null;
    }

    /// <summary>Returns the value at the given position, enclosed in quotes.</summary>
    public static string Quote(string text, int line, int column)
    {
        var lines = text.Split('\n');
        var content = line <= lines.Length ? lines[line - 1].TrimEnd('\r') : "";
        return column <= content.Length ? Quote(content, column - 1) : "\"...\"";
    }

    private static YamlMistake? FindIn(string line, int number)
    {
        var tab = line.IndexOf('\t');
        if (tab >= 0 && line[..tab].All(char.IsWhiteSpace))
        {
            return new(number, tab + 1, "The line is indented with a tab", "spaces");
        }

        if (line.TrimStart().StartsWith("```", StringComparison.Ordinal))
        {
            const string Message = "The line is a Markdown code fence";
            return new(number, 1, Message, "only the text between the fences");
        }

        var code = WithoutQuotes(line);
        if (InvisibleCharacter.Find(code) is >= 0 and var at)
        {
            var name = InvisibleCharacter.Describe(code[at]);
            return new(
                number,
                at + 1,
                $"The line contains {name}",
                "a normal space, or no character"
            );
        }

        if (PatternInFlow().Match(code) is { Success: true } pattern)
        {
            var key = pattern.Groups["key"];
            var message = $"'{key.Value}' needs quotes within '{{...}}' or '[...]'";
            return new(number, key.Index + 1, message, $"\"{key.Value}\"");
        }

        if (Value().Match(code) is { Success: true } value)
        {
            var start = value.Groups["value"].Index;
            var message = $"A value or key that begins with '{line[start]}' needs quotes";
            return new(number, start + 1, message, Quote(line, start));
        }

        return null;
    }

    private static string Quote(string line, int start)
    {
        var before = WithoutQuotes(line[..start]);
        var isInFlow = before.Count(c => c is '{' or '[') > before.Count(c => c is '}' or ']');
        var rest = line[start..];
        var end = isInFlow ? rest.AsSpan().IndexOfAny(",]}") : -1;
        rest = end < 0 ? rest : rest[..end];
        var comment = rest.IndexOf(" #", StringComparison.Ordinal);
        rest = (comment < 0 ? rest : rest[..comment]).TrimEnd();
        if (rest.EndsWith(':'))
        {
            rest = rest[..^1];
        }
        else if (rest.IndexOf(": ", StringComparison.Ordinal) is > 0 and var key)
        {
            rest = rest[..key];
        }

        return $"\"{YamlScalar.Shorten(rest)}\"";
    }

    /// <summary>
    /// Removes quoted text and comments from a line. Each removed character becomes a space, so that
    /// column numbers do not change.
    /// </summary>
    private static string WithoutQuotes(string line) =>
        Quoted().Replace(line, match => new string(' ', match.Length));

    [GeneratedRegex("""(?<![^\s,:\[{])("(\\.|[^"\\])*"|'([^']|'')*')|(?<=^|\s)#.*$""")]
    private static partial Regex Quoted();

    [GeneratedRegex(@"(:\s+|^\s*-\s+|^\s*)[|>][+-]?\d?\s*$")]
    private static partial Regex BlockText();

    [GeneratedRegex($@"(^\s*(-\s+)*|:\s+|[\[{{,]\s*)(?<value>[{Indicators}])")]
    private static partial Regex Value();

    [GeneratedRegex(@"[\[{,]\s*(?<key>[\w./:@-]+(\{\*?\}[\w./:-]*?)+)(?=\s*[:,\]}])")]
    private static partial Regex PatternInFlow();
}
