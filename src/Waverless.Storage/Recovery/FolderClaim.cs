using System.Collections.Concurrent;
using System.Globalization;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Waverless.Apps;
using Waverless.Kv;
using Waverless.Storage.Native;

namespace Waverless.Storage.Recovery;

/// <summary>The exclusive lock on a store's folder, held by an engine, a restore or a repair.</summary>
/// <remarks>
/// A claim has two locks. The folder's lock belongs to a handle, so it also excludes this process under
/// any spelling of the path. RocksDB's lock file excludes earlier versions and other machines. Only the
/// holder of the folder's lock opens that file, because on Linux and macOS, closing any handle of the file
/// releases the lock of the whole process.
/// </remarks>
internal sealed class FolderClaim : IDisposable
{
    private const string DatabaseFile = "LOCK";
    private const string WindowsFile = "CLAIM";
    private const string OwnerFile = "OWNER";
    private const int ExclusiveWithoutWaiting = 2 | 4;
    private const int Unlock = 8;
    private const int TestAndLock = 2;

    private static readonly ConcurrentDictionary<string, FolderClaim> Claims = new(
        OperatingSystem.IsWindows() ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal
    );

    private readonly string _resolved;
    private SafeFileHandle? _folderLock;
    private SafeFileHandle? _databaseLock;
    private bool _hasOwnerFile;

    private FolderClaim(string folder)
    {
        Folder = Path.TrimEndingDirectorySeparator(Path.GetFullPath(folder));
        if (Folder.StartsWith(@"\\?\", StringComparison.Ordinal))
        {
            // RocksDB joins names with '/', which Windows does not translate after this prefix.
            throw new IOException(
                @"The prefix \\?\ is not supported. Write the path as C:\data or \\server\share\data."
            );
        }

        FolderSync.Create(Folder);
        _resolved = RealPath.Resolve(Folder) ?? Folder;
    }

    /// <summary>Full path of the store's folder.</summary>
    public string Folder { get; }

    /// <summary>Locks a store's folder, and creates the folder if necessary.</summary>
    /// <exception cref="StorageException"><c>FolderInUse</c> or <c>FolderUnusable</c>.</exception>
    public static FolderClaim Acquire(string folder) => TryAcquire(folder) ?? throw InUse(folder);

    /// <summary>Like <see cref="Acquire"/>, but returns null if another process has the lock.</summary>
    public static FolderClaim? TryAcquire(string folder, string? adviceIfUnusable = null)
    {
        FolderClaim? claim = null;
        var isHeld = false;
        try
        {
            claim = new FolderClaim(folder);
            if (!Claims.TryAdd(claim._resolved, claim))
            {
                throw new StorageException(
                    StorageError.FolderInUse,
                    $"storage: the data folder {folder} is in use by this process "
                        + $"(pid {Environment.ProcessId})"
                );
            }

            isHeld = claim.TryLockFolder() && claim.TryLockDatabase();
            return isHeld ? claim : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Unusable(folder, e, adviceIfUnusable);
        }
        finally
        {
            if (!isHeld)
            {
                claim?.Dispose();
            }
        }
    }

    /// <summary>Returns whether a file is a lock, which must stay in its folder.</summary>
    public static bool IsLock(string file) => Path.GetFileName(file) is DatabaseFile or WindowsFile;

    /// <summary>Returns the id of the process that opened a store and has not closed it, or null.</summary>
    public static string? OwnerOf(string folder)
    {
        try
        {
            var file = Path.Combine(folder, OwnerFile);
            return File.Exists(file) ? File.ReadAllText(file).Trim() : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Returns the exception for a folder that another process has locked.</summary>
    public static StorageException InUse(string folder, string advice = "") =>
        new(
            StorageError.FolderInUse,
            $"storage: the data folder {folder} is in use by {DescribeOwner(folder)}{advice}"
        );

    public static string DescribeOwner(string folder) =>
        OwnerOf(folder) is { } pid ? $"another process (pid {pid})" : "another process";

    public static StorageException Unusable(string folder, Exception e, string? advice) =>
        new(
            StorageError.FolderUnusable,
            $"storage: the data folder {folder} cannot be used: {e.Message}{advice}",
            e
        );

    /// <summary>Takes RocksDB's lock. Returns false if another process has the lock.</summary>
    public bool TryLockDatabase()
    {
        var file = Path.Combine(Folder, DatabaseFile);
        if (OperatingSystem.IsWindows())
        {
            return (_databaseLock = TryOpenUnshared(file)) is not null;
        }

        if (!File.Exists(file))
        {
            File.AppendAllBytes(file, []);
        }

        _databaseLock = Posix.Open(file, canWrite: true);
        if (Posix.lockf(_databaseLock, TestAndLock, 0) == 0)
        {
            return true;
        }

        var error = Marshal.GetLastPInvokeError();
        return error == Posix.WouldBlock || error == Posix.AccessDenied
            ? false
            : throw Posix.Failure($"{file} could not be locked");
    }

    /// <summary>Releases RocksDB's lock, so that RocksDB can take it. The folder stays locked.</summary>
    public void UnlockDatabase() => _databaseLock?.Dispose();

    /// <summary>Records the id of this process for the messages of other processes.</summary>
    public void WriteOwner()
    {
        _hasOwnerFile = true;
        var pid = Environment.ProcessId.ToString(CultureInfo.InvariantCulture);
        ChangeOwnerFile(file => File.WriteAllText(file, pid));
    }

    /// <inheritdoc />
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _hasOwnerFile, false))
        {
            ChangeOwnerFile(File.Delete);
        }

        _databaseLock?.Dispose();
        if (!OperatingSystem.IsWindows() && _folderLock is { IsClosed: false })
        {
            // A child process that is just starting has a copy of the handle, which would keep the lock.
            _ = Posix.flock(_folderLock, Unlock);
        }

        _folderLock?.Dispose();
        Claims.TryRemove(new(_resolved, this));
    }

    private bool TryLockFolder()
    {
        if (OperatingSystem.IsWindows())
        {
            return (_folderLock = TryOpenUnshared(Path.Combine(Folder, WindowsFile))) is not null;
        }

        // On a file system that cannot lock folders, Claims and RocksDB's lock protect the store.
        _folderLock = Posix.Open(Folder, canWrite: false);
        return Posix.flock(_folderLock, ExclusiveWithoutWaiting) == 0
            || Marshal.GetLastPInvokeError() != Posix.WouldBlock;
    }

    private static SafeFileHandle? TryOpenUnshared(string file)
    {
        try
        {
            return File.OpenHandle(
                file,
                FileMode.OpenOrCreate,
                FileAccess.ReadWrite,
                FileShare.None
            );
        }
        catch (IOException e) when (e.HResult == DiskFiles.SharingViolation)
        {
            return null;
        }
    }

    private void ChangeOwnerFile(Action<string> change)
    {
        try
        {
            change(Path.Combine(Folder, OwnerFile));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The file is not a lock, and the store must open even on a full disk.
        }
    }
}
