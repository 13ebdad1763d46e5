using Waverless.Apps.Packaging;

namespace Waverless.Apps;

/// <summary>The files of an app that <see cref="IApps.DeployAsync"/> deploys.</summary>
/// <remarks>The files are read during the deployment. Derive from this class to generate them.</remarks>
public abstract class AppSource
{
    /// <summary>Creates a source from the folder that contains <c>app.yaml</c>.</summary>
    /// <param name="path">Path of the folder. A relative path starts at the current directory.</param>
    public static AppSource FromFolder(string path)
    {
        ArgumentException.ThrowIfNullOrEmpty(path);
        return new Reader((app, limits, _) => new(AppPackageReader.FromFolder(path, app, limits)));
    }

    /// <summary>Creates a source from a zip, for one deployment.</summary>
    /// <param name="zip">Stream that is read to its end and stays open. It need not be seekable.</param>
    public static AppSource FromZip(Stream zip)
    {
        ArgumentNullException.ThrowIfNull(zip);
        return new Reader((app, limits, ct) => AppPackageReader.FromZipAsync(zip, app, limits, ct));
    }

    /// <summary>Creates a source from a zip.</summary>
    /// <param name="zip">Content of the zip. The deployment copies the bytes.</param>
    public static AppSource FromZip(ReadOnlyMemory<byte> zip) =>
        new Reader((app, limits, _) => new(AppPackageReader.FromZip(zip.ToArray(), app, limits)));

    /// <summary>Creates a source from files in memory.</summary>
    /// <param name="files">Contents by path, such as <c>files/a.txt</c>. The deployment copies them.</param>
    public static AppSource FromFiles(IEnumerable<KeyValuePair<string, byte[]>> files)
    {
        ArgumentNullException.ThrowIfNull(files);
        return new Reader(
            (app, limits, _) =>
            {
                AppPackageReader.ValidateName(app);
                var content = new PackageContent(app, limits);
                foreach (var (path, bytes) in files)
                {
                    content.RegisterPath(path, isFolder: false);
                    content.Add(path, bytes.ToArray());
                }

                return new(content.ToPackage());
            }
        );
    }

    /// <summary>Reads the package. Its files must include the manifest.</summary>
    /// <param name="app">Name of the app.</param>
    /// <param name="limits">Size limits of the package.</param>
    /// <param name="ct">Cancels the read.</param>
    /// <exception cref="AppRejectedException">The name or the package is invalid.</exception>
    public abstract ValueTask<AppPackage> ReadAsync(
        string app,
        PackageLimits limits,
        CancellationToken ct
    );

    /// <summary>Reads the package for a node, whose services can complete the package.</summary>
    internal virtual ValueTask<AppPackage> ReadAsync(
        string app,
        PackageLimits limits,
        IServiceProvider services,
        CancellationToken ct
    ) => ReadAsync(app, limits, ct);

    private sealed class Reader(
        Func<string, PackageLimits, CancellationToken, ValueTask<AppPackage>> read
    ) : AppSource
    {
        public override ValueTask<AppPackage> ReadAsync(
            string app,
            PackageLimits limits,
            CancellationToken ct
        ) => read(app, limits, ct);
    }
}
