using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;
using Waverless.Kv;
using Waverless.Storage.Backups;
using Waverless.Storage.Diagnostics;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Native;
using Waverless.Storage.Recovery;

namespace Waverless.Storage.Engine;

/// <summary>Opens RocksDB databases and converts their errors to storage exceptions.</summary>
internal static class RocksFolder
{
    /// <summary>Opens or creates the database in a folder. Takes ownership of the claim.</summary>
    public static RocksDatabase Open(RocksDbStorageOptions options, FolderClaim claim)
    {
        RocksDatabase? database = null;
        var folder = options.Folder;
        try
        {
            new RestoreSwap(claim).Finish();
            foreach (var kept in BackupLayout.Kept(claim.Folder).TakeWhile(Path.Exists))
            {
                Log.ReplacedStoreKept(options.Logger, kept);
            }

            TableLoad.DeleteAbandoned(folder);
            (database, var hasTornLog) = OpenChecked(
                claim,
                folder,
                RocksTuning.Of(options, StoreMemory.BufferBytesMax)
            );
            ReportLoss(database, folder, hasTornLog, options.Logger);
            claim.WriteOwner();
            return database;
        }
        catch (RocksDbException e)
        {
            throw Describe(folder, e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw FolderClaim.Unusable(folder, e, options.FolderAdvice);
        }
        catch (DllNotFoundException e)
            when (e.Message.Contains("failed to map segment", StringComparison.Ordinal))
        {
            throw new StorageException(
                StorageError.Failed,
                "storage: the RocksDB library cannot be mapped. Under 'ulimit -v', raise the limit or set "
                    + "MALLOC_ARENA_MAX=2. Otherwise, mount the program's folder without 'noexec'.",
                e
            );
        }
        catch (DllNotFoundException e)
        {
            throw new StorageException(
                StorageError.Failed,
                $"storage: the RocksDB library for {RuntimeInformation.RuntimeIdentifier} was not found. "
                    + "Publish the host for this platform (dotnet publish -r "
                    + $"{RuntimeInformation.RuntimeIdentifier}), or store all data in memory "
                    + $"(UseMemory()). docs/start/platforms.md lists the platforms. {e.Message}",
                e
            );
        }
        finally
        {
            if (database is null)
            {
                claim.Dispose();
            }
        }
    }

    /// <summary>
    /// Returns the incarnation of a locked store without changing the store. 0 if the folder has no store
    /// or the store is damaged.
    /// </summary>
    public static uint IncarnationOf(FolderClaim claim)
    {
        var folder = claim.Folder;
        if (!ManifestFile.ExistsIn(folder))
        {
            return 0;
        }

        try
        {
            using var keyspace = new RocksKeyspace(RocksDatabase.OpenReadOnly(folder), folder);
            return StoreHeader.Incarnation(keyspace, folder);
        }
        catch (Exception e) when (e is RocksDbException or StorageException or IOException)
        {
            // Ignore the error, so that the caller can restore a backup over a damaged store.
            return 0;
        }
    }

    /// <summary>
    /// Opens a database after checking that its log contains all acknowledged commits.
    /// </summary>
    /// <returns>The database, and whether its log was damaged and no mark gave its expected end.</returns>
    private static (RocksDatabase Database, bool HasTornLog) OpenChecked(
        FolderClaim claim,
        string folder,
        RocksTuning tuning
    )
    {
        var mark = LogMark.Open(folder);
        try
        {
            if (
                mark is not null
                && LogCheck.FindDamage(folder, mark.RecordedExtent, listsLost: false) is { } damage
            )
            {
                throw new StorageException(
                    StorageError.Corrupted,
                    $"storage: the data folder {folder} lacks acknowledged commits: "
                        + $"{damage.Description}. Restore a backup, or continue without them by running "
                        + "'waverless repair'"
                );
            }

            var hasTornLog =
                mark?.RecordedExtent.Last == 0
                && LogScan.Read(folder, listsLost: false).DamagedFile is not null;
            claim.UnlockDatabase();
            var database = RocksDatabase.Open(folder, tuning);
            (database.Claim, database.Mark) = (claim, mark);
            return (database, hasTornLog);
        }
        catch
        {
            mark?.Dispose();
            throw;
        }
    }

    /// <summary>Returns the exception for a database that cannot be opened.</summary>
    public static StorageException Describe(string folder, RocksDbException e) =>
        e.Kind switch
        {
            NativeErrorKind.Locked => FolderClaim.InUse(folder),
            NativeErrorKind.Corrupt => new StorageException(
                StorageError.Corrupted,
                $"storage: the data folder {folder} is damaged: {e.Message}",
                e
            ),
            _ => new StorageException(
                StorageError.FolderUnusable,
                $"storage: the data folder {folder} cannot be opened: {e.Message}"
                    + NativeFailure.AdviceFor(folder),
                e
            ),
        };

    /// <summary>Logs the losses that do not prevent the start, such as those of a power failure.</summary>
    private static void ReportLoss(
        RocksDatabase database,
        string folder,
        bool hasTornLog,
        ILogger logger
    )
    {
        var reached = database.LatestSequence;
        switch (database.Mark?.RecordedExtent)
        {
            // A new or restored store also has no mark, but it has a whole log and no owner.
            case { Last: 0, Manifest.Number: 0 }
                when hasTornLog || (reached > 0 && FolderClaim.OwnerOf(folder) is not null):
            case { IsUnreadable: true }:
                Log.MarkDamaged(logger, folder);
                break;
            case { MayLackCommits: true, Written: var written } when written > reached:
                Log.CommitsLost(logger, folder, written - reached);
                break;
            case { MayLackCommits: true }:
                Log.CommitsMayBeLost(logger, folder);
                break;
        }
    }
}
