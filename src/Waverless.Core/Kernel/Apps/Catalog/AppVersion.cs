using Waverless.Apps;

namespace Waverless.Runtime;

/// <summary>An app version that a runtime can load.</summary>
/// <param name="Package">Package with the manifest and the artifact.</param>
/// <param name="FilesFolder">
/// Absolute path of the folder with files for the app's functions to read. Null if there is none.
/// </param>
public sealed record AppVersion(AppPackage Package, string? FilesFolder)
{
    /// <summary>The app's name.</summary>
    public string App => Package.Manifest.Name;

    /// <summary>Content hash, which identifies the version.</summary>
    public string Hash => Package.ContentHash;
}
