using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using Waverless.Apps;

namespace Waverless.Runtime.Managed;

/// <summary>A key pattern whose placeholders can have names. Immutable.</summary>
internal sealed class KeyTemplate
{
    private readonly byte[] _app;

    private KeyTemplate(KeyPattern pattern, ImmutableArray<string?> names)
    {
        Pattern = pattern;
        Names = names;
        _app = Encoding.ASCII.GetBytes(pattern.App ?? "");
    }

    /// <summary>The pattern without placeholder names, as used in manifests.</summary>
    public KeyPattern Pattern { get; }

    /// <summary>
    /// Names of the placeholders in order. Null for a placeholder without a name.
    /// </summary>
    public ImmutableArray<string?> Names { get; }

    /// <summary>Parses a pattern with or without placeholder names.</summary>
    /// <param name="text">Text such as <c>orders_{id}</c> or <c>orders_{}</c>.</param>
    /// <param name="template">The parsed pattern if the method returns true.</param>
    /// <param name="reason">
    /// The error if the method returns false, as a phrase that completes "the key pattern ...".
    /// </param>
    public static bool TryParse(
        string text,
        [NotNullWhen(true)] out KeyTemplate? template,
        [NotNullWhen(false)] out string? reason
    )
    {
        template = null;
        reason = KeyTemplateSyntax.Split(text, out var plain, out var names);
        if (reason is not null || !KeyPattern.TryParse(plain, out var pattern, out reason))
        {
            return false;
        }

        template = new KeyTemplate(pattern, [.. names]);
        return true;
    }

    /// <summary>Returns the pattern in which only the first placeholders keep their names.</summary>
    public KeyTemplate WithFirstNames(int count) =>
        new(Pattern, [.. Names.Select((name, index) => index < count ? name : null)]);

    /// <summary>Returns the index of a placeholder, ignoring case. -1 if there is none.</summary>
    public int IndexOf(string name) => Names.IndexOf(name, 0, StringComparer.OrdinalIgnoreCase);

    /// <summary>Finds the value of a placeholder in a key.</summary>
    /// <param name="key">The key. A key of another app has the form <c>@app/key</c>.</param>
    /// <param name="name">Name of the placeholder.</param>
    /// <param name="part">The value if the method returns true.</param>
    /// <returns>
    /// False if the key does not match the pattern or there is no such placeholder.
    /// </returns>
    public bool TryRead(ReadOnlySpan<byte> key, string name, out ReadOnlySpan<byte> part)
    {
        part = default;
        var placeholder = Names.IndexOf(name, 0, StringComparer.Ordinal);
        if (placeholder < 0)
        {
            return false;
        }

        ReadOnlySpan<byte> app = [];
        var own = key;
        if (_app.Length > 0 && !QualifiedKey.TrySplit(key, out app, out own))
        {
            return false;
        }

        if (!app.SequenceEqual(_app) || !Pattern.TryCapture(own, placeholder, out var where))
        {
            return false;
        }

        part = own[where];
        return true;
    }
}
