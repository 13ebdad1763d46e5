using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Apps;
using Waverless.Hosting.Packages;
using Waverless.Maintenance;

namespace Waverless.Hosting;

/// <summary>Provides the paths of the node's files.</summary>
/// <remarks>
/// A node keeps its files in a temporary folder in two cases: the node has no data folder, or it
/// stores its data in a database. If a data folder is set, it contains the temporary folder.
/// <para>
/// The temporary folder is created on first use. A node that needs no app files can therefore start
/// on a read-only file system.
/// </para>
/// </remarks>
internal sealed class NodeFolders : IDisposable
{
    /// <summary>The node's entries in a data folder, which can also hold files of the user.</summary>
    private static readonly string[] OwnEntries =
    [
        "store",
        "store.re*",
        "store.kept-*",
        "history",
        "packages",
        "files",
        "compiled",
        "processes",
        "scratch",
        "script-usage",
        "kept-copies",
        "audit.jsonl",
        "audit.1.jsonl",
        "warming*.bin",
        Admission.FolderMark.FileName,
    ];

    private readonly ILogger _logger;
    private readonly string _root;
    private readonly bool _isTemporary;
    private readonly bool _isDisposable;
    private readonly Lock _claimLock = new();
    private FileStream? _claim;
    private bool _isMissing;

    public NodeFolders(
        string? dataFolder,
        ILogger<NodeFolders> logger,
        AppProblems problems,
        TimeProvider time,
        bool isDisposable = false
    )
    {
        _logger = logger;
        _isDisposable = isDisposable;
        _isTemporary = dataFolder is null || isDisposable;
        _root =
            _isTemporary || dataFolder is null
                ? Path.Combine(dataFolder ?? Path.GetTempPath(), $"waverless-{Guid.NewGuid():N}")
                : dataFolder;
        CompiledCode =
            dataFolder is null && !isDisposable
                ? null
                : Path.Combine(dataFolder ?? _root, "compiled");
        ScriptUsage = dataFolder is null ? null : Path.Combine(dataFolder, "script-usage");
        KeptStore = dataFolder is null ? null : Path.Combine(dataFolder, "kept-copies");
        Files = new AppFiles(() => Path.Combine(Root, "files"));
        Packages = new PackageFolder(UploadsOf(_root), logger, problems, time)
        {
            IsTemporary = _isTemporary,
        };
        Removals = _isTemporary ? new(null) : RemovalsOf(_root);
        Usage = new UsageFile(OnDisk, isShared: isDisposable);
        if (Directory.Exists(dataFolder))
        {
            RestrictEntries(dataFolder);
        }
    }

    /// <summary>
    /// Root folder of the node's files. If the folder is temporary, reading this property creates
    /// it, with access only for the current user.
    /// </summary>
    public string Root
    {
        get
        {
            if (_isTemporary)
            {
                MakeTemporary();
            }

            return _root;
        }
    }

    /// <summary>
    /// Existing folder on the same disk as <see cref="Root"/>, for measuring disk space.
    /// </summary>
    public string OnDisk => _isTemporary ? Path.GetDirectoryName(_root)! : _root;

    public string Store => StoreOf(Root);

    /// <summary>Folder with the invocation history.</summary>
    public string History => Path.Combine(_root, "history");

    /// <summary>Folder with the uploaded packages.</summary>
    public string Uploads => UploadsOf(_root);

    /// <summary>
    /// Cache of compiled guests. In a data folder, the cache outlives a node with a database too. Null for a
    /// node in memory.
    /// </summary>
    public string? CompiledCode { get; }

    /// <summary>Folder with the files of apps that run as processes.</summary>
    public string Processes => Path.Combine(_root, "processes");

    /// <summary>Folder with the intermediate data of functions.</summary>
    public string Scratch => Path.Combine(_root, "scratch");

    /// <summary>Folder for usage that is not yet in the store. Null without a data folder.</summary>
    public string? ScriptUsage { get; }

    /// <summary>Folder for the store of a stopped node with a database. Null without a data folder.</summary>
    public string? KeptStore { get; }

    public AppFiles Files { get; }

    public UsageFile Usage { get; }

    public RemovalFiles Removals { get; }

    /// <summary>
    /// Uploaded packages. A node without a data folder deletes them when it stops.
    /// </summary>
    public PackageFolder Packages { get; }

    /// <summary>Returns the folder of the store in a data folder.</summary>
    public static string StoreOf(string dataFolder) => Path.Combine(dataFolder, "store");

    private static string UploadsOf(string root) => Path.Combine(root, "packages");

    /// <summary>Returns the uploaded packages in the data folder of a stopped node.</summary>
    public static PackageFolder PackagesOf(string dataFolder) =>
        new(UploadsOf(dataFolder), NullLogger.Instance, new(), TimeProvider.System);

    /// <summary>Returns the removals in a data folder. No app name begins with an underscore.</summary>
    public static RemovalFiles RemovalsOf(string dataFolder) =>
        new(Path.Combine(UploadsOf(dataFolder), "_removed"));

    /// <summary>Returns the removed apps that still have data in a data folder.</summary>
    public static IEnumerable<string> RemovedIn(string dataFolder) =>
        from found in RemovalsOf(dataFolder).Load()
        where
            found.Removal.Phase == RemovalPhase.Deleting
            || (
                found.Removal.Phase == RemovalPhase.Kept
                && !PackagesOf(dataFolder).HasCurrent(found.App)
            )
        select found.App;

    /// <summary>Rejects an app whose folder would be a file of the node or another app's folder.</summary>
    /// <exception cref="AppRejectedException">The name cannot be used.</exception>
    public void ThrowIfTaken(string app)
    {
        if (
            app.StartsWith(PartitionLayoutFile.Name, StringComparison.OrdinalIgnoreCase)
            && !Packages.Folders.Has(app)
        )
        {
            throw new AppRejectedException(
                app,
                AppRejectionCode.PackageInvalid,
                [$"The node uses '{Packages.Folders.PathOf(app)}'. Rename the app."]
            );
        }

        Packages.Folders.ThrowIfTaken(app);
        Files.Folders.ThrowIfTaken(app);
    }

    /// <summary>Deletes the packages and the unpacked programs of an app.</summary>
    /// <param name="app">Name of the app.</param>
    /// <param name="withFiles">Whether to also delete the files that the app's functions read.</param>
    /// <exception cref="IOException">The disk has failed.</exception>
    public void Delete(string app, bool withFiles)
    {
        Packages.Retire(app);
        Packages.Folders.Delete(app);
        if (withFiles)
        {
            Files.Folders.Delete(app);
        }

        new AppDirectories(() => Processes).Delete(app);
    }

    public void Dispose()
    {
        try
        {
            Usage.Dispose();
            _claim?.Dispose();
            if (_isTemporary && Directory.Exists(_root))
            {
                Directory.Delete(_root, recursive: true);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Only log the error. The operating system eventually deletes leftover temporary folders.
            Log.TemporaryLeft(_logger, e, _root);
        }
    }

    /// <summary>Closes the entries that an earlier release or a copy has left open to other users.</summary>
    private void RestrictEntries(string dataFolder)
    {
        var entries = OwnEntries.SelectMany(name =>
            Directory.GetFileSystemEntries(dataFolder, name)
        );
        foreach (var entry in entries)
        {
            try
            {
                PrivateFiles.Restrict(entry);
            }
            catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
            {
                // Another host has just removed the entry.
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                Log.OpenToOthers(_logger, e, entry);
            }
        }
    }

    private void MakeTemporary()
    {
        try
        {
            PrivateFiles.CreateFolder(_root);
            using var locked = _claimLock.EnterScope();
            if (_isDisposable && _claim is null)
            {
                _claim = DisposableFolder.Claim(_root);
                DisposableFolder.DeleteAbandoned(_root);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The folder could not be created. The next write to it will fail and report the reason.
            if (!Interlocked.Exchange(ref _isMissing, true))
            {
                Log.TemporaryMissing(_logger, e, _root);
            }
        }
    }
}
