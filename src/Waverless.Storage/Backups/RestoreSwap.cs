using Waverless.Diagnostics;
using Waverless.Storage.Native;

namespace Waverless.Storage.Backups;

/// <summary>
/// Replaces the old store with a restored one. A single rename commits the restore. The restored files
/// are then moved into place. If that step is interrupted, it is completed when the store is next opened.
/// </summary>
internal static class RestoreSwap
{
    /// <summary>Commits a restore. All files of the backup must already be copied.</summary>
    public static void Commit(string store)
    {
        Directory.Move(BackupLayout.Restoring(store), BackupLayout.Restored(store));
        FolderSync.Flush(Path.GetDirectoryName(store)!);
    }

    /// <summary>Completes a committed restore, if there is one.</summary>
    /// <param name="store">Absolute path of the data folder.</param>
    /// <param name="reached">Called after each step. Used by tests.</param>
    public static void Finish(string store, Action<RestoreStep>? reached = null)
    {
        var restored = BackupLayout.Restored(store);
        if (Directory.Exists(restored))
        {
            foreach (var part in Directory.GetDirectories(restored))
            {
                Replace(part, store, reached);
            }

            Directory.Delete(restored);
            FolderSync.Flush(Path.GetDirectoryName(store)!);
            reached?.Invoke(RestoreStep.Moved);
        }

        FolderCopy.Delete(BackupLayout.Replaced(store));
    }

    private static void Replace(string part, string store, Action<RestoreStep>? reached)
    {
        var name = Path.GetFileName(part);
        var place = BackupLayout.PlaceOf(name, store);
        var replaced = BackupLayout.Replaced(store);
        var parent = Path.GetDirectoryName(store)!;
        if (Directory.Exists(place))
        {
            Directory.CreateDirectory(replaced);
            FolderCopy.Delete(Path.Combine(replaced, name));
            Directory.Move(place, Path.Combine(replaced, name));
            FolderSync.Flush(replaced);
            FolderSync.Flush(parent);
            reached?.Invoke(RestoreStep.OldMoved);
            Failpoints.Hit(Failpoint.RestoreOldMoved);
        }

        Directory.Move(part, place);
        FolderSync.Flush(parent);
        FolderSync.Flush(BackupLayout.Restored(store));
        reached?.Invoke(RestoreStep.NewMoved);
        Failpoints.Hit(Failpoint.RestoreNewMoved);
    }
}
