namespace Waverless.Apps;

/// <summary>
/// Problems that make a package invalid. Each one must be resolved by the package's author.
/// </summary>
public enum PackageProblem
{
    /// <summary>The zip is truncated or its structure is inconsistent.</summary>
    Corrupt,

    /// <summary>
    /// The zip uses an unsupported feature, such as encryption, zip64 or multiple volumes.
    /// </summary>
    Unsupported,

    /// <summary>
    /// The path of an entry is absolute, is outside the package or contains invalid characters.
    /// </summary>
    PathInvalid,

    /// <summary>An entry is not a regular file, for example a link or a device.</summary>
    NotRegularFile,

    /// <summary>Two entries have the same path, or their paths differ only in case.</summary>
    Duplicate,

    /// <summary>The package exceeds a size limit.</summary>
    TooLarge,

    /// <summary>The package contains no manifest.</summary>
    ManifestMissing,

    /// <summary>The package contains more than one manifest or artifact.</summary>
    Ambiguous,

    /// <summary>The manifest belongs to another app.</summary>
    WrongApp,

    /// <summary>A file or folder cannot be read.</summary>
    Unreadable,
}
