using System.ComponentModel;
using Waverless.Apps.Packaging;

namespace Waverless.Apps;

/// <summary>
/// Reads app packages from zip files and folders. A package contains <c>app.yaml</c> or
/// <c>app.yml</c>, at most one artifact, and any other files, such as those under <c>files/</c>.
/// The whole content is held in memory, up to configurable limits.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class AppPackageReader
{
    /// <summary>Reads a package from a zip.</summary>
    /// <param name="zip">
    /// Content of the zip. The package refers to this memory for files that are stored without
    /// compression.
    /// </param>
    /// <param name="appName">Name of the app.</param>
    /// <param name="limits">Size limits. Null for the default limits.</param>
    /// <exception cref="PackageException">The zip is not a valid package.</exception>
    /// <exception cref="ManifestException">The manifest has errors.</exception>
    public static AppPackage FromZip(
        ReadOnlyMemory<byte> zip,
        string appName,
        PackageLimits? limits = null
    ) => FromZip(zip, appName, limits, isRestored: false);

    /// <summary>
    /// Reads a package from a zip file and sets <see cref="AppPackage.IsRestored"/>.
    /// </summary>
    internal static AppPackage FromZip(
        ReadOnlyMemory<byte> zip,
        string appName,
        PackageLimits? limits,
        bool isRestored,
        bool isStored = false
    )
    {
        ValidateName(appName);
        var content = new PackageContent(appName, limits ?? PackageLimits.Default)
        {
            IsRestored = isRestored,
            IsStored = isStored,
        };
        ZipReader.Read(zip, content);
        return content.ToPackage();
    }

    /// <summary>Reads a package from a stream that contains a zip.</summary>
    /// <param name="zip">
    /// Stream to read to its end. Reading stops with an error when the size limit is exceeded.
    /// </param>
    /// <param name="appName">Name of the app.</param>
    /// <param name="limits">Size limits. Null for the default limits.</param>
    /// <param name="ct">Cancels the read.</param>
    /// <exception cref="PackageException">The zip is not a valid package.</exception>
    /// <exception cref="ManifestException">The manifest has errors.</exception>
    public static async ValueTask<AppPackage> FromZipAsync(
        Stream zip,
        string appName,
        PackageLimits? limits = null,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(zip);
        ValidateName(appName);
        limits ??= PackageLimits.Default;
        using var buffer = new MemoryStream();
        var chunk = new byte[64 << 10];
        int read;
        while ((read = await zip.ReadAsync(chunk, ct)) > 0)
        {
            if (buffer.Length + read > limits.ArchiveBytesMax)
            {
                throw new PackageException(
                    appName,
                    PackageProblem.TooLarge,
                    null,
                    $"The zip is larger than {limits.ArchiveBytesMax} bytes."
                );
            }

            buffer.Write(chunk, 0, read);
        }

        return FromZip(buffer.GetBuffer().AsMemory(0, (int)buffer.Length), appName, limits);
    }

    /// <summary>
    /// Reads a package from a folder. Files and folders whose names begin with a dot are ignored.
    /// </summary>
    /// <param name="folder">Path of the folder.</param>
    /// <param name="appName">Name of the app. Null to use the folder's name.</param>
    /// <param name="limits">Size limits. Null for the default limits.</param>
    /// <exception cref="PackageException">The folder is not a valid package.</exception>
    /// <exception cref="ManifestException">The manifest has errors.</exception>
    public static AppPackage FromFolder(
        string folder,
        string? appName = null,
        PackageLimits? limits = null
    ) => FromFolder(folder, appName, limits, isRestored: false);

    /// <summary>
    /// Reads a package from a folder and sets <see cref="AppPackage.IsRestored"/>.
    /// </summary>
    internal static AppPackage FromFolder(
        string folder,
        string? appName,
        PackageLimits? limits,
        bool isRestored
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(folder);
        appName ??= Path.GetFileName(Path.TrimEndingDirectorySeparator(Path.GetFullPath(folder)));
        ValidateName(appName);
        var content = new PackageContent(appName, limits ?? PackageLimits.Default)
        {
            IsRestored = isRestored,
        };
        FolderReader.Read(folder, content);
        return content.ToPackage();
    }

    internal static void ValidateName(string appName)
    {
        if (NameRules.RefuseApp(appName) is { } reason)
        {
            throw new PackageException(
                appName,
                PackageProblem.WrongApp,
                null,
                $"The name {reason}; expected {NameRules.Expected}."
            );
        }
    }
}
