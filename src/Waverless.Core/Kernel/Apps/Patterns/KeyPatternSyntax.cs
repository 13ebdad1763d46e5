using System.Collections.Immutable;
using System.Text;

namespace Waverless.Apps;

/// <summary>
/// Parses the text of key patterns and describes syntax errors. This file is also compiled into the
/// source generator.
/// </summary>
internal static class KeyPatternSyntax
{
    public const int LengthMax = 512;

    public const int PlaceholdersMax = 16;

    private static readonly UTF8Encoding StrictUtf8 = new(false, throwOnInvalidBytes: true);

    /// <summary>Splits <c>@app/body</c> into the app and the pattern.</summary>
    /// <returns>
    /// Null if the text is valid. Otherwise, a phrase that completes "the pattern ...".
    /// </returns>
    public static string? SplitApp(string text, out string? app, out string body)
    {
        app = null;
        body = text;
        if (!text.StartsWith('@'))
        {
            return null;
        }

        var slash = text.IndexOf('/', StringComparison.Ordinal);
        if (slash < 0)
        {
            return "begins with '@' but names no app; expected '@other-app/pattern'";
        }

        app = text[1..slash];
        body = text[(slash + 1)..];
        return NameRules.RefuseApp(app) is { } reason
            ? $"names the app '{app}', which {reason}"
            : null;
    }

    /// <summary>Splits a pattern into literals and placeholders.</summary>
    /// <returns>
    /// Null if the pattern is valid. Otherwise, a phrase that completes "the pattern ...".
    /// </returns>
    public static string? Tokenize(string body, out ImmutableArray<PatternToken> tokens)
    {
        tokens = [];
        if (body.Length == 0)
        {
            return "is empty";
        }

        if (body.Length > LengthMax || ByteCount(body) is not { } bytes)
        {
            return body.Length > LengthMax ? TooLong : "is not valid Unicode";
        }

        if (bytes > LengthMax)
        {
            return TooLong;
        }

        var found = ImmutableArray.CreateBuilder<PatternToken>();
        if (ReadTokens(body, found) is { } reason)
        {
            return reason;
        }

        tokens = found.ToImmutable();
        return FindAmbiguity(tokens);
    }

    private const string TooLong = "is longer than 512 bytes";

    private static int? ByteCount(string body)
    {
        try
        {
            return StrictUtf8.GetByteCount(body);
        }
        catch (EncoderFallbackException)
        {
            return null;
        }
    }

    private static string? ReadTokens(string body, ImmutableArray<PatternToken>.Builder found)
    {
        for (var at = 0; at < body.Length; )
        {
            var rest = body.AsSpan(at);
            if (rest.StartsWith("{}"))
            {
                found.Add(PatternToken.Segment);
                at += 2;
            }
            else if (rest.StartsWith("{*}"))
            {
                found.Add(PatternToken.Rest);
                at += 3;
            }
            else if (rest[0] is '{' or '}')
            {
                return $"has a '{rest[0]}' at character {at + 1} that is not part of "
                    + "'{}' or '{*}'";
            }
            else
            {
                var length = rest.IndexOfAny('{', '}');
                var literal = length < 0 ? rest : rest[..length];
                if (FindControlCharacter(literal) is { } code)
                {
                    return $"contains the control character U+{code:X4}";
                }

                found.Add(new(PatternTokenKind.Literal, StrictUtf8.GetBytes(literal.ToArray())));
                at += literal.Length;
            }
        }

        return null;
    }

    private static int? FindControlCharacter(ReadOnlySpan<char> literal)
    {
        foreach (var c in literal)
        {
            if (char.IsControl(c))
            {
                return c;
            }
        }

        return null;
    }

    private static string? FindAmbiguity(ImmutableArray<PatternToken> tokens)
    {
        var afterPlaceholder = false;
        var placeholders = 0;
        for (var i = 0; i < tokens.Length; i++)
        {
            var token = tokens[i];
            if (token.Kind == PatternTokenKind.Literal)
            {
                afterPlaceholder &= token.SegmentPrefixLength == token.Literal.Length;
                continue;
            }

            if (token.Kind == PatternTokenKind.Rest && i != tokens.Length - 1)
            {
                return "has '{*}' before its end; '{*}' matches the rest of the key and must be last";
            }

            if (afterPlaceholder)
            {
                return "is ambiguous: two placeholders must be separated by a character other than "
                    + "A-Z, a-z, 0-9 and '-'";
            }

            afterPlaceholder = true;
            if (++placeholders > PlaceholdersMax)
            {
                return $"has more than {PlaceholdersMax} placeholders";
            }
        }

        return null;
    }
}
