using System.Collections.Immutable;

namespace Waverless.Apps;

/// <summary>Thrown when a manifest has errors. Contains all errors that were found.</summary>
public sealed class ManifestException : AppRejectedException
{
    /// <summary>Creates the exception for the manifest of an app.</summary>
    /// <param name="app">Name of the app. Null if unknown.</param>
    /// <param name="errors">
    /// Errors in the order in which they appear in the manifest. At least one is required.
    /// </param>
    public ManifestException(string? app, IReadOnlyCollection<ManifestError> errors)
        : base(app, AppRejectionCode.ManifestInvalid, errors.Select(error => error.ToString()))
    {
        Errors = [.. errors];
    }

    private ManifestException(string subject, ImmutableArray<ManifestError> errors)
        : base(subject, AppRejectionCode.ManifestInvalid, [.. errors.Select(e => e.ToString())])
    {
        Errors = errors;
    }

    /// <summary>Errors in the order in which they appear in the file.</summary>
    public ImmutableArray<ManifestError> Errors { get; }

    /// <summary>Creates the exception for a file that lists the nodes of a cluster.</summary>
    internal static ManifestException OfCluster(IEnumerable<ManifestError> errors) =>
        new("The cluster file", [.. errors]);
}
