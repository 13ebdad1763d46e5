using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Cluster.Deployment;
using Waverless.Storage.Native;

namespace Waverless.Hosting.Packages;

/// <summary>
/// Stores the packages that were uploaded to this node, so that they are available after a restart.
/// Each app has one zip file per version and a file that names the current version. A crash leaves
/// either the old state or the new one. Not thread-safe.
/// </summary>
internal sealed class PackageFolder(
    string folder,
    ILogger logger,
    AppProblems problems,
    TimeProvider time
)
{
    /// <summary>Maximum number of stored versions of an app, including the current one.</summary>
    public const int VersionsMax = DeployLimits.VersionsMax;

    private const string CurrentFile = "current.json";
    private const string SupersededFile = "superseded.json";
    private const string TemporarySuffix = ".new";

    /// <summary>Whether no later process reads the folder, so that files need no flush.</summary>
    public bool IsTemporary { get; init; }

    public AppDirectories Folders { get; } = new(() => folder);

    /// <summary>Returns whether an uploaded version of an app is current.</summary>
    public bool HasCurrent(string app) => Folders.Has(app) && DiskFiles.Exists(CurrentOf(app));

    /// <summary>Stores a version without making it current.</summary>
    /// <exception cref="IOException">The disk is full or has failed.</exception>
    public async Task StoreAsync(AppPackage package, CancellationToken ct)
    {
        CreateFolder(package.Manifest.Name);
        await WriteAsync(ZipOf(package), PackageZip.Pack(package), ct);
    }

    /// <summary>
    /// Makes a stored version the app's current version. Deletes the oldest versions if there are more
    /// than <see cref="VersionsMax"/>.
    /// </summary>
    /// <param name="package">Version to make current.</param>
    /// <param name="replacedHash">
    /// Content hash of the host's bundled app version, which the upload replaces. Null if there is
    /// no bundled version.
    /// </param>
    /// <exception cref="IOException">The disk is full or has failed.</exception>
    public async Task SwitchAsync(AppPackage package, string? replacedHash)
    {
        var app = package.Manifest.Name;
        var hash = package.ContentHash;
        var now = new UploadedVersion(hash, time.GetUtcNow().ToUnixTimeMilliseconds());
        var listed = FindVersions(app);
        var before = (listed ?? ZipsOf(app)).Where(version => version.Hash != hash);
        var current = new CurrentVersion(hash, replacedHash)
        {
            // Without the list, the order of the deployments is unknown, so no version counts as the oldest.
            Versions = [now, .. listed is null ? before : before.Take(VersionsMax - 1)],
        };
        await WriteAsync(CurrentOf(app), current.ToJson(), CancellationToken.None);
        var kept = current.Versions.Select(version => ZipOf(app, version.Hash!));
        foreach (
            var file in Directory
                .EnumerateFiles(FolderOf(app))
                .Except(kept.Append(CurrentOf(app)))
                .ToList()
        )
        {
            Delete(file);
        }
    }

    /// <summary>Returns the kept versions of an app, the last deployed first.</summary>
    public IReadOnlyList<UploadedVersion> Versions(string app) =>
        Folders.Has(app) ? FindVersions(app) ?? [] : [];

    /// <summary>Returns the kept versions of an app. Null if their list is unreadable or damaged.</summary>
    private IReadOnlyList<UploadedVersion>? FindVersions(string app)
    {
        try
        {
            var json =
                DiskFiles.Read(CurrentOf(app))
                ?? DiskFiles.Read(Path.Combine(FolderOf(app), SupersededFile));
            return json is null ? [] : CurrentVersion.TryParse(json)?.Kept;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Log.PackageFileFailed(logger, e, CurrentOf(app));
            return null;
        }
    }

    private IEnumerable<UploadedVersion> ZipsOf(string app) =>
        from zip in Directory.GetFiles(FolderOf(app), "*.zip")
        orderby File.GetLastWriteTimeUtc(zip) descending
        select new UploadedVersion(Path.GetFileNameWithoutExtension(zip), null);

    /// <summary>Reads a stored version of an app.</summary>
    /// <exception cref="AppRejectedException">The version is missing or damaged.</exception>
    public AppPackage Read(string app, string hash) =>
        TryUnpack(app, hash, out var reason)
        ?? throw new AppRejectedException(app, AppRejectionCode.PackageInvalid, [reason]);

    /// <summary>
    /// Deletes a version that was stored and then rejected, unless it has been deployed before.
    /// </summary>
    public void Discard(AppPackage package)
    {
        if (
            FindVersions(package.Manifest.Name)?.All(version => version.Hash != package.ContentHash)
            == true
        )
        {
            Delete(ZipOf(package));
        }
    }

    /// <summary>
    /// Loads the current version of every uploaded app. An app that cannot be loaded is logged and
    /// skipped, and its files are kept.
    /// </summary>
    public IReadOnlyList<StoredPackage> Load()
    {
        var apps = Folders.List();
        Array.Sort(apps, StringComparer.Ordinal);
        var packages = new StoredPackage?[apps.Length];
        Parallel.For(
            0,
            apps.Length,
            new() { MaxDegreeOfParallelism = Environment.ProcessorCount },
            index => packages[index] = TryLoad(apps[index])
        );
        return [.. packages.OfType<StoredPackage>()];
    }

    /// <summary>
    /// Deactivates the uploaded version of an app because the version that comes with the host has
    /// changed.
    /// </summary>
    public void Supersede(AppPackage package)
    {
        Log.UploadSuperseded(logger, package.Manifest.Name, package.ContentHash);
        try
        {
            Retire(package.Manifest.Name);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The next start tries again.
            Log.PackageFileFailed(logger, e, CurrentOf(package.Manifest.Name));
        }
    }

    /// <summary>
    /// Deactivates the current uploaded version of an app. The files of all uploaded versions are kept.
    /// </summary>
    /// <exception cref="IOException">The version is still current.</exception>
    public void Retire(string app)
    {
        if (HasCurrent(app))
        {
            DiskFiles.Replace(CurrentOf(app), Path.Combine(FolderOf(app), SupersededFile));
            SyncNames(FolderOf(app));
        }
    }

    /// <summary>
    /// Returns the time at which a version was uploaded. Null if it was not uploaded.
    /// </summary>
    public DateTimeOffset? UploadedAt(string app, string hash)
    {
        var file = new FileInfo(ZipOf(app, hash));
        return file.Exists && Folders.Has(app) ? new DateTimeOffset(file.LastWriteTimeUtc) : null;
    }

    /// <summary>Returns the apps with uploads, and whether the last deployed one is current.</summary>
    /// <remarks>A folder that this system cannot open counts as current, so that it is not skipped.</remarks>
    public IEnumerable<(string App, bool IsCurrent)> List() =>
        from app in Folders.List()
        let isCurrent = HasCurrent(app) || !FileNames.IsUsable(app)
        where isCurrent || Versions(app).Count > 0
        select (app, isCurrent);

    /// <summary>Stores the versions that a cluster has kept, the last deployed first.</summary>
    /// <exception cref="IOException">The disk is full or has failed.</exception>
    public async Task ImportAsync(
        string app,
        IReadOnlyList<(UploadedVersion Version, byte[] Zip)> versions,
        bool isCurrent,
        CancellationToken ct
    )
    {
        CreateFolder(app);
        foreach (var (version, zip) in versions)
        {
            await WriteAsync(ZipOf(app, version.Hash!), zip, ct);
        }

        var current = new CurrentVersion(versions[0].Version.Hash, null)
        {
            Versions = [.. versions.Select(one => one.Version)],
            IsDetached = true,
        };
        await WriteAsync(
            Path.Combine(FolderOf(app), isCurrent ? CurrentFile : SupersededFile),
            current.ToJson(),
            ct
        );
    }

    private string FolderOf(string app) => Folders.PathOf(app);

    private string CurrentOf(string app) => Path.Combine(FolderOf(app), CurrentFile);

    private string ZipOf(AppPackage package) => ZipOf(package.Manifest.Name, package.ContentHash);

    public string ZipOf(string app, string hash) => Path.Combine(FolderOf(app), hash + ".zip");

    private StoredPackage? TryLoad(string app)
    {
        if (!FileNames.IsUsable(app))
        {
            Report(app, $"its name {FileNames.Unusable}. Deploy the app under another name");
            return null;
        }

        var file = CurrentOf(app);
        byte[]? json = null;
        try
        {
            json = DiskFiles.Read(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Report(app, $"'{file}' cannot be read: {e.Message}");
        }

        if (json is null)
        {
            return null;
        }

        if (CurrentVersion.TryParse(json) is not { } current)
        {
            Report(app, $"'{file}' does not specify a valid app version");
            return null;
        }

        if (TryUnpack(app, current.Hash!, out var reason) is { } package)
        {
            return new StoredPackage(package, current.ReplacedHash)
            {
                IsDetached = current.IsDetached,
            };
        }

        Report(app, reason);
        return null;
    }

    private AppPackage? TryUnpack(string app, string hash, out string reason)
    {
        var zip = ZipOf(app, hash);
        try
        {
            var package = PackageZip.Unpack(File.ReadAllBytes(zip), app);
            var isIntact = package.ContentHash == hash;
            reason = isIntact ? "" : $"the content of '{zip}' has changed since it was stored";
            return isIntact ? package : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            reason = $"'{zip}' cannot be read: {e.Message}";
        }
        catch (AppRejectedException e)
        {
            reason = $"'{zip}' cannot be loaded: {e.Message}";
        }

        return null;
    }

    private void Report(string app, string reason)
    {
        problems.Add(app, reason);
        Log.AppNotLoaded(logger, app, reason.TrimEnd('.'));
    }

    private void Delete(string file)
    {
        try
        {
            File.Delete(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The remaining file is harmless. The next deployment of the app tries to delete it
            // again.
            Log.PackageFileFailed(logger, e, file);
        }
    }

    private async Task WriteAsync(string path, byte[] content, CancellationToken ct)
    {
        var temporary = path + TemporarySuffix;
        await using (var file = File.Create(temporary))
        {
            await file.WriteAsync(content, ct);
            file.Flush(flushToDisk: !IsTemporary);
        }

        DiskFiles.Replace(temporary, path);
        SyncNames(Path.GetDirectoryName(path)!);
    }

    private void CreateFolder(string app)
    {
        Folders.Create(app);
        SyncNames(folder);
        SyncNames(Path.GetDirectoryName(folder)!);
    }

    private void SyncNames(string path)
    {
        if (!IsTemporary)
        {
            FolderSync.Flush(path);
        }
    }
}

/// <summary>An uploaded app that was loaded when the node started.</summary>
/// <param name="Package">The uploaded package.</param>
/// <param name="ReplacedHash">
/// If the upload replaced a version that is bundled with the host, the content hash of that version.
/// Otherwise, null.
/// </param>
internal sealed record StoredPackage(AppPackage Package, string? ReplacedHash)
{
    /// <inheritdoc cref="CurrentVersion.IsDetached"/>
    public bool IsDetached { get; init; }
}
