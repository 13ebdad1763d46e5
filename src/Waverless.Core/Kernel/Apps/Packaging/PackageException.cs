namespace Waverless.Apps;

/// <summary>Thrown when a zip or folder is not a valid app package.</summary>
public sealed class PackageException : AppRejectedException
{
    /// <summary>Creates the exception.</summary>
    /// <param name="app">Name of the app. Null if unknown.</param>
    /// <param name="problem">Stable code for the problem.</param>
    /// <param name="entry">
    /// Path of the invalid file or entry. Null if the problem concerns the whole package.
    /// </param>
    /// <param name="reason">Sentence that describes the problem and the expected content.</param>
    /// <param name="inner">Exception that caused the problem. Null if there is none.</param>
    public PackageException(
        string? app,
        PackageProblem problem,
        string? entry,
        string reason,
        Exception? inner = null
    )
        : base(
            app,
            AppRejectionCode.PackageInvalid,
            [entry is null ? reason : $"Entry '{entry}': {reason}"],
            inner
        )
    {
        Problem = problem;
        Entry = entry;
    }

    /// <summary>Stable code for the problem.</summary>
    public PackageProblem Problem { get; }

    /// <summary>
    /// Path of the invalid file or entry. Null if the problem concerns the whole package.
    /// </summary>
    public string? Entry { get; }
}
