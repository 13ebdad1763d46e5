namespace Waverless.Apps.Reading;

/// <summary>Collects the errors of a file, up to a maximum number.</summary>
internal sealed class ErrorList(string file)
{
    /// <summary>Maximum number of errors. Further errors are ignored.</summary>
    public const int CountMax = 50;

    private readonly List<ManifestError> _errors = [];
    private readonly List<ManifestError> _warnings = [];

    public bool HasErrors => _errors.Count > 0;

    /// <summary>
    /// Whether <see cref="AddIneffective"/> adds warnings instead of errors. Used for manifests
    /// that an earlier version of Waverless may have accepted.
    /// </summary>
    public bool AcceptsIneffective { get; init; }

    /// <summary>Whether a node has accepted the file, possibly with other time zones or versions.</summary>
    public bool IsStored { get; init; }

    /// <summary>Warnings about settings without effect.</summary>
    public IReadOnlyList<ManifestError> Warnings => _warnings;

    /// <summary>
    /// Reports a setting that has no effect, such as a pattern that matches no key.
    /// </summary>
    public void AddIneffective(YamlNode at, string message, string expected)
    {
        if (!AcceptsIneffective)
        {
            Add(at, message, expected);
        }
        else
        {
            AddWarning(at, message, expected);
        }
    }

    /// <summary>Reports a setting without effect that a released version accepted in new apps.</summary>
    public void AddWarning(YamlNode at, string message, string expected)
    {
        if (_warnings.Count < CountMax)
        {
            _warnings.Add(new ManifestError(file, at.Line, at.Column, message, expected));
        }
    }

    public void Add(YamlNode at, string message, string? expected = null) =>
        Add(at.Line, at.Column, message, expected);

    public void Add(int line, int column, string message, string? expected = null)
    {
        if (_errors.Count < CountMax)
        {
            _errors.Add(new ManifestError(file, line, column, message, expected));
        }
    }

    /// <summary>Throws an exception if the list contains errors.</summary>
    public void ThrowIfAny(string? app)
    {
        if (HasErrors)
        {
            throw new ManifestException(app, Sorted);
        }
    }

    /// <summary>
    /// Throws an exception if the list contains errors. The message refers to the cluster file
    /// instead of an app manifest.
    /// </summary>
    public void ThrowIfAnyOfCluster()
    {
        if (HasErrors)
        {
            throw ManifestException.OfCluster(Sorted);
        }
    }

    private List<ManifestError> Sorted =>
        [.. _errors.OrderBy(error => error.Line).ThenBy(error => error.Column)];
}
