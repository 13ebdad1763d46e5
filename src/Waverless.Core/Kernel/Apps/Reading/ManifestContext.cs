namespace Waverless.Apps.Reading;

/// <summary>State shared by the readers while one app is read.</summary>
internal sealed class ManifestContext(string app, ErrorList errors)
{
    public string App
    {
        get
        {
            HasUsedName = true;
            return app;
        }
    }

    /// <summary>Whether a setting or a check has read <see cref="App"/>.</summary>
    public bool HasUsedName { get; private set; }

    public ErrorList Errors { get; } = errors;

    public Scalars Scalars { get; } = new(errors);

    /// <summary>The limits that the app declares.</summary>
    public List<AppLimit> NamedLimits { get; } = [];

    /// <summary>
    /// References to condition functions. <c>Name</c> is the condition, and <c>User</c> is the
    /// function that uses it. The references are validated after all functions have been read.
    /// </summary>
    public List<(YamlScalar Name, string User)> Conditions { get; } = [];

    /// <summary>
    /// Functions of this app that are named as message receivers. Checked after all functions were
    /// read.
    /// </summary>
    public List<YamlScalar> Receivers { get; } = [];

    /// <summary>
    /// Names of this app's functions whose dead letters trigger other functions. The names are
    /// checked after all functions have been read.
    /// </summary>
    public List<YamlScalar> DeadLetterSources { get; } = [];

    /// <summary>Parses a key pattern. Adds an error and returns null if it is not valid.</summary>
    public KeyPattern? ParsePattern(YamlScalar text, bool foreign)
    {
        const string Example = "a pattern such as count, slice_{} or log/{*}";
        if (!KeyPattern.TryParse(text.Value, out var pattern, out var reason))
        {
            var meant = PlaceholderCorrection.Correct(text.Value);
            var isLegal = meant is not null && KeyPattern.TryParse(meant, out _, out _);
            var expected = isLegal ? $"{meant}, or {Example}" : Example;
            Errors.Add(text, $"The key pattern {text.Kind} {reason}", expected);
            return null;
        }

        if (PlaceholderCorrection.Correct(text.Value) is { } correct)
        {
            var message = $"The key pattern {text.Kind} matches only this literal key";
            Errors.AddIneffective(text, message, $"{correct}, where '{{}}' is a placeholder");
        }

        if (pattern.App is { } other && (!foreign || other == App))
        {
            var cause = foreign ? "its own app" : "an app";
            Errors.Add(text, $"The key pattern {text.Kind} names {cause}", "a pattern without '@'");
            return null;
        }

        return pattern;
    }
}
