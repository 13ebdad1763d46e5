using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;

namespace Waverless.Apps;

/// <summary>
/// A pattern that matches whole keys. <c>{}</c> matches one or more of the characters <c>A-Z a-z
/// 0-9 -</c>. <c>{*}</c> is allowed only at the end and matches the rest of the key, at least one
/// byte. All other characters match themselves. Two placeholders must be separated by a character
/// that <c>{}</c> does not match, so that a key matches in only one way. The prefix
/// <c>@other-app/</c> refers to the keys of another app. Immutable. Matching does not allocate. Two
/// patterns are equal if their texts are equal.
/// </summary>
public sealed class KeyPattern : IEquatable<KeyPattern>
{
    /// <summary>
    /// Maximum length of a pattern in UTF-8 bytes, excluding the <c>@other-app/</c> prefix.
    /// </summary>
    public const int LengthMax = KeyPatternSyntax.LengthMax;

    /// <summary>Maximum number of placeholders in a pattern.</summary>
    public const int PlaceholdersMax = KeyPatternSyntax.PlaceholdersMax;

    private readonly byte[] _literalPrefix;

    private KeyPattern(string text, string? app, ImmutableArray<PatternToken> tokens)
    {
        Text = text;
        App = app;
        Tokens = tokens;
        _literalPrefix = tokens[0].Kind == PatternTokenKind.Literal ? tokens[0].Literal : [];
        PlaceholderCount = tokens.Count(token => token.Kind != PatternTokenKind.Literal);
    }

    /// <summary>
    /// Text of the pattern, including the <c>@other-app/</c> prefix if there is one.
    /// </summary>
    public string Text { get; }

    /// <summary>
    /// App that owns the keys. Null if they belong to the app that declares the pattern.
    /// </summary>
    public string? App { get; }

    /// <summary>Number of placeholders, including <c>{*}</c>.</summary>
    public int PlaceholderCount { get; }

    /// <summary>Whether the pattern has no placeholders and so matches exactly one key.</summary>
    public bool IsLiteral => PlaceholderCount == 0;

    /// <summary>Bytes that all matching keys begin with. May be empty.</summary>
    public ReadOnlySpan<byte> LiteralPrefix => _literalPrefix;

    internal ImmutableArray<PatternToken> Tokens { get; }

    /// <summary>Parses a pattern.</summary>
    /// <exception cref="FormatException">
    /// The pattern is not valid. The message contains the reason.
    /// </exception>
    public static KeyPattern Parse(string text) =>
        TryParse(text, out var pattern, out var reason)
            ? pattern
            : throw new FormatException($"The key pattern '{text}' {reason}.");

    /// <summary>Parses a pattern.</summary>
    /// <param name="text">Text to parse.</param>
    /// <param name="pattern">The parsed pattern if the method returns true.</param>
    /// <param name="reason">
    /// The error if the method returns false, as a phrase that completes "the pattern ...".
    /// </param>
    public static bool TryParse(
        string text,
        [NotNullWhen(true)] out KeyPattern? pattern,
        [NotNullWhen(false)] out string? reason
    )
    {
        ArgumentNullException.ThrowIfNull(text);
        pattern = null;
        reason = KeyPatternSyntax.SplitApp(text, out var app, out var body);
        var tokens = ImmutableArray<PatternToken>.Empty;
        reason ??= KeyPatternSyntax.Tokenize(body, out tokens);
        if (reason is not null)
        {
            return false;
        }

        pattern = new KeyPattern(text, app, tokens);
        return true;
    }

    /// <summary>Returns whether a key matches. The key must not have an app prefix.</summary>
    public bool Matches(ReadOnlySpan<byte> key) =>
        key.StartsWith(_literalPrefix) && KeyPatternMatcher.Match(Tokens, key, -1, out _);

    /// <summary>Finds the part of a key that a placeholder matches.</summary>
    /// <param name="key">Key without an app prefix.</param>
    /// <param name="placeholder">Index of the placeholder, starting at 0.</param>
    /// <param name="value">Range of the matching part if the method returns true.</param>
    /// <returns>False if the key does not match the pattern.</returns>
    /// <exception cref="ArgumentOutOfRangeException">
    /// The pattern has no placeholder with this index.
    /// </exception>
    public bool TryCapture(ReadOnlySpan<byte> key, int placeholder, out Range value)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(placeholder);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(placeholder, PlaceholderCount);
        return KeyPatternMatcher.Match(Tokens, key, placeholder, out value);
    }

    /// <summary>
    /// Returns whether at least one key matches both patterns. The app prefixes are ignored.
    /// </summary>
    public bool Intersects(KeyPattern other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return KeyPatternIntersection.Exists(this, other);
    }

    /// <inheritdoc/>
    public bool Equals(KeyPattern? other) => other is not null && Text == other.Text;

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as KeyPattern);

    /// <inheritdoc/>
    public override int GetHashCode() => StringComparer.Ordinal.GetHashCode(Text);

    /// <inheritdoc/>
    public override string ToString() => Text;
}
