using Waverless.Diagnostics;
using Waverless.Kv;
using Waverless.Maintenance;
using Waverless.Storage.Apply;
using Waverless.Storage.Engine;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Native;
using Waverless.Storage.Objects;

namespace Waverless.Storage.Backups;

/// <summary>
/// Makes backups of an open store. Each backup first creates a checkpoint of hard links, which is
/// fast, and then copies the current records of the checkpoint. Only one backup runs at a time.
/// </summary>
internal sealed class EngineBackup(
    RocksDatabase database,
    string folder,
    ReaderEpochs readers,
    TimeProvider time
) : IDisposable
{
    private const int BatchBytes = 1024 * 1024;

    private static readonly RocksTuning Target = RocksTuning.Small with
    {
        WriteBufferBytes = Math.Min(16 * BatchBytes, StoreMemory.BufferBytesMax / 2),
        IsArchive = true,
    };

    private readonly string _store = Path.TrimEndingDirectorySeparator(Path.GetFullPath(folder));
    private readonly SemaphoreSlim _semaphore = new(1, 1);
    private int _checkpoints;

    /// <summary>Makes a backup.</summary>
    /// <param name="backup">Folder to create.</param>
    /// <param name="beside">
    /// Additional folders to include, each with the name that it gets in the backup.
    /// </param>
    /// <param name="ct">Cancels the backup.</param>
    public async Task<BackupReport> RunAsync(
        string backup,
        IReadOnlyList<(string Part, string Source)> beside,
        CancellationToken ct
    )
    {
        var full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(backup));
        await AcquireAsync(ct);
        try
        {
            return (await Task.Run(() => CopyAsync(full, beside, ct), ct)).Report(full);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Unusable(full, e);
        }
        catch (RocksDbException e)
        {
            throw new StorageException(
                StorageError.Failed,
                $"storage: the backup to {full} failed: {e.Message}"
                    + NativeFailure.AdviceFor(full)
                    + NativeFailure.AdviceFor(_store),
                e
            );
        }
        catch (ObjectDisposedException e)
        {
            throw RocksView.Closed(e);
        }
        finally
        {
            _semaphore.Release();
        }
    }

    public void Dispose() => _semaphore.Dispose();

    private async Task AcquireAsync(CancellationToken ct)
    {
        try
        {
            await _semaphore.WaitAsync(ct);
        }
        catch (ObjectDisposedException e)
        {
            throw RocksView.Closed(e);
        }
    }

    private static StorageException Unusable(string backup, Exception e) =>
        new(
            StorageError.FolderUnusable,
            $"storage: the backup folder {backup} cannot be used: {e.Message}",
            e
        );

    private async Task<BackupManifest> CopyAsync(
        string backup,
        IReadOnlyList<(string Part, string Source)> beside,
        CancellationToken ct
    )
    {
        var checkpoints = BackupLayout.Checkpoint(_store);
        var writer = new BackupWriter(backup);
        writer.Begin();
        var isComplete = false;
        try
        {
            var checkpoint = CreateCheckpoint(checkpoints);
            Failpoints.Hit(Failpoint.BackupCheckpointed);
            var created = time.GetUtcNow();
            DiskSpace.Check(Path.GetDirectoryName(backup)!, BytesOf(checkpoint));
            var (format, incarnation, partitions) = Read(checkpoint);
            await writer.CreateAsync(
                BackupLayout.Store,
                target => CopyRecords(checkpoint, target, ct),
                ct
            );
            var objects = Path.Combine(checkpoint, FolderObjectStore.Name);
            if (Directory.Exists(objects))
            {
                await writer.LinkAsync(
                    $"{BackupLayout.Store}/{FolderObjectStore.Name}",
                    objects,
                    ct
                );
            }

            foreach (var (part, source) in beside)
            {
                await writer.AddAsync(part, source, ct);
            }

            var manifest = writer.Complete(files => new BackupManifest
            {
                Version = BackupLayout.Version,
                StoreFormat = format,
                Incarnation = incarnation,
                CreatedUtc = created,
                Parts = [BackupLayout.Store, .. beside.Select(b => b.Part)],
                Partitions = partitions,
                Files = files,
                FilesSha256 = BackupManifest.HashOf(files),
            });
            isComplete = true;
            return manifest;
        }
        finally
        {
            FolderCopy.Delete(checkpoints);
            if (!isComplete)
            {
                writer.Abort();
            }
        }
    }

    // Some file systems keep a deleted hard link while the store has the file open, so names are not reused.
    private string CreateCheckpoint(string parent)
    {
        FolderCopy.Delete(parent);
        FolderSync.Create(parent);
        var checkpoint = Path.Combine(parent, $"{++_checkpoints}");
        ObjectLinks.Checkpoint(database, readers, _store, checkpoint);
        return checkpoint;
    }

    /// <summary>
    /// Writes the records of a checkpoint to a new database. A copy of its files would also contain deleted
    /// and erased values.
    /// </summary>
    private static void CopyRecords(string checkpoint, string target, CancellationToken ct)
    {
        using (var from = RocksDatabase.OpenReadOnly(checkpoint))
        using (var to = RocksDatabase.Open(target, Target))
        using (var cursor = from.OpenCursor([0], [0xFF, 0xFF, 0xFF, 0xFF, 0xFF]))
        {
            to.DisableLog();
            var batch = new RecordBatch();
            for (var hasMore = cursor.MoveNext(); hasMore; batch.Clear())
            {
                ct.ThrowIfCancellationRequested();
                for (; hasMore && batch.Bytes < BatchBytes; hasMore = cursor.MoveNext())
                {
                    batch.Put(cursor.Key, cursor.Value);
                }

                if (to.Write(batch.Encoded, sync: false) is { } failure)
                {
                    throw failure;
                }
            }

            to.Tables.Flush();
        }

        // The lock file and the text logs belong to a running database.
        File.Delete(Path.Combine(target, "LOCK"));
        Array.ForEach(Directory.GetFiles(target, "LOG*"), File.Delete);
    }

    private static long BytesOf(string checkpoint) =>
        Directory.EnumerateFiles(checkpoint).Sum(file => new FileInfo(file).Length);

    private static (uint Format, uint Incarnation, List<BackupEntry> Partitions) Read(
        string checkpoint
    )
    {
        using var keyspace = new RocksKeyspace(RocksDatabase.OpenReadOnly(checkpoint), checkpoint);
        var partitions = PartitionDirectory
            .ReadEntries(keyspace)
            .Select(name => new BackupEntry(
                name.Id.App,
                name.Id.Number,
                PartitionState.Load(keyspace, new PartitionKeys(name.Number)).LastRevision
            ))
            .OrderBy(entry => entry.App, StringComparer.Ordinal)
            .ThenBy(entry => entry.Number);
        var incarnation = StoreHeader.Incarnation(keyspace, checkpoint);
        return (StoreHeader.FormatOf(keyspace), incarnation, [.. partitions]);
    }
}
