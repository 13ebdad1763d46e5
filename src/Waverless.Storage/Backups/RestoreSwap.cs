using Waverless.Diagnostics;
using Waverless.Maintenance;
using Waverless.Storage.Native;
using Waverless.Storage.Objects;
using Waverless.Storage.Recovery;

namespace Waverless.Storage.Backups;

/// <summary>
/// Replaces the old store with a restored one. A single rename commits the restore. The restored files
/// are then moved into place. After a crash, that step is completed when the store is next opened.
/// </summary>
/// <remarks>
/// The store's folder itself is never renamed, because it contains the locks, and Windows cannot rename a
/// folder with open files.
/// </remarks>
/// <param name="claim">Lock of the store.</param>
/// <param name="reached">Called after each step. Used by tests.</param>
internal sealed class RestoreSwap(FolderClaim claim, Action<RestoreStep>? reached = null)
{
    /// <summary>Name of the restored store after all files of the old store have been moved out.</summary>
    private const string Incoming = "incoming";

    private readonly string _store = claim.Folder;
    private readonly string _restored = BackupLayout.Restored(claim.Folder);
    private readonly string _replaced = BackupLayout.Replaced(claim.Folder);
    private readonly Stack<Action> _undo = [];

    /// <summary>Returns whether a store has a committed restore that is not complete.</summary>
    public static bool IsPending(string store) => DiskFiles.Exists(BackupLayout.Restored(store));

    /// <summary>Commits and completes a restore whose files are copied, or changes nothing.</summary>
    public void Commit()
    {
        FolderCopy.Delete(_replaced);
        try
        {
            Rename(BackupLayout.Restoring(_store), _restored);
            reached?.Invoke(RestoreStep.Decided);
            Failpoints.Hit(Failpoint.RestoreDecided);
            MoveParts();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Undo(e);
            DeleteRemains();
            throw;
        }

        DeleteRemains();
    }

    /// <summary>Completes a committed restore, if there is one.</summary>
    public void Finish()
    {
        if (IsPending(_store))
        {
            MoveParts();

            // On Windows, versions before 1.2.0 left a failed restore pending while the node kept writing.
            if (
                !DiskFiles.Exists(Path.Combine(_restored, BackupLayout.MarkFile))
                && Directory.EnumerateFiles(_replaced, "*", SearchOption.AllDirectories).Any()
            )
            {
                Rename(_replaced, BackupLayout.Kept(_store).First(kept => !Path.Exists(kept)));
            }
        }

        DeleteRemains();
    }

    private void MoveParts()
    {
        var oldStore = Path.Combine(_replaced, BackupLayout.Store);
        PrivateFiles.CreateFolder(_replaced);
        Directory.CreateDirectory(oldStore);
        var packages = Path.Combine(_restored, BackupLayout.Packages);
        if (DiskFiles.Exists(packages))
        {
            var place = BackupLayout.PackagesOf(_store);
            if (DiskFiles.Exists(place))
            {
                var oldPackages = Path.Combine(_replaced, BackupLayout.Packages);
                FolderCopy.Delete(oldPackages);
                Rename(place, oldPackages);
                OnOldMoved();
            }

            Rename(packages, place);
            OnNewMoved();
        }

        var newStore = Path.Combine(_restored, BackupLayout.Store);
        var incoming = Path.Combine(_restored, Incoming);
        if (DiskFiles.Exists(newStore))
        {
            _undo.Push(() => MoveStore(oldStore, _store));
            MoveStore(_store, oldStore);
            OnOldMoved();
            Rename(newStore, incoming);
        }

        if (DiskFiles.Exists(incoming))
        {
            _undo.Push(() => MoveStore(_store, incoming));
            MoveStore(incoming, _store);

            // The files were copied if the store's folder is a link to another disk.
            FolderCopy.FlushFiles(_store);
            OnNewMoved();
        }

        reached?.Invoke(RestoreStep.Moved);
    }

    // The steps are undone in reverse order, so that Finish can continue after a crash at any point.
    private void Undo(Exception cause)
    {
        try
        {
            while (_undo.TryPop(out var undo))
            {
                undo();
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new IOException(
                $"{cause.Message} The old store could not be put back: {e.Message} If {_restored} "
                    + $"exists, the next start completes the restore and deletes {_replaced}.",
                cause
            );
        }
    }

    private void DeleteRemains()
    {
        try
        {
            FolderCopy.Delete(_restored);
            FolderCopy.Delete(_replaced);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The store is complete, so the restore must not fail. The next start deletes the rest.
        }
    }

    private void Rename(string from, string to)
    {
        DiskFiles.Retry(() => Directory.Move(from, to));
        _undo.Push(() =>
        {
            DiskFiles.Retry(() => Directory.Move(to, from));
            Flush();
        });
        Flush();

        void Flush()
        {
            FolderSync.Flush(Path.GetDirectoryName(to)!);
            FolderSync.Flush(Path.GetDirectoryName(from)!);
        }
    }

    private static void MoveStore(string from, string to)
    {
        var objects = Path.Combine(from, FolderObjectStore.Name);
        foreach (var folder in Directory.Exists(objects) ? Directory.GetDirectories(objects) : [])
        {
            var target = Path.Combine(to, FolderObjectStore.Name, Path.GetFileName(folder));
            FolderSync.Create(Path.GetDirectoryName(target)!);
            FolderSync.Create(target);
            MoveFiles(folder, target);
            FolderCopy.FlushFiles(target);
        }

        MoveFiles(from, to);
    }

    private static void MoveFiles(string from, string to)
    {
        foreach (var file in Directory.GetFiles(from).Where(file => !FolderClaim.IsLock(file)))
        {
            DiskFiles.Replace(file, Path.Combine(to, Path.GetFileName(file)));
        }

        FolderSync.Flush(to);
        FolderSync.Flush(from);
    }

    private void OnOldMoved()
    {
        reached?.Invoke(RestoreStep.OldMoved);
        Failpoints.Hit(Failpoint.RestoreOldMoved);
    }

    private void OnNewMoved()
    {
        reached?.Invoke(RestoreStep.NewMoved);
        Failpoints.Hit(Failpoint.RestoreNewMoved);
    }
}
