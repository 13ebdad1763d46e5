using Waverless.Concurrency;
using Waverless.Diagnostics;
using Waverless.Kv;
using Waverless.Storage.Apply;
using Waverless.Storage.Engine;

namespace Waverless.Storage.Objects;

/// <summary>Deletes the files of objects that have no reference and no reader. Thread-safe.</summary>
/// <remarks>
/// The waiting files are known only in memory. The folder belongs to one store, so a sweep finds them again
/// after a crash.
/// </remarks>
internal sealed class FileCollector(
    EngineContext context,
    PartitionDirectory directory,
    IObjectStore folder,
    BackgroundTasks tasks
)
{
    private static readonly WorkKind Work = new(
        "object_purge",
        "Deleting the unused files of blobs in",
        "The files use space."
    );

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();

    // The files that may be unused, each with the number of its partition. Erasures search them.
    private readonly Dictionary<UnusedObject, uint> _suspects = [];
    private volatile bool _isSweeping;

    /// <summary>Registers a file, which the caller must then pass to <see cref="Settle"/>.</summary>
    public UnusedObject Suspect(uint number, ObjectId id, byte[] owner)
    {
        var suspect = new UnusedObject(id, owner);
        using var locked = _lock.EnterScope();
        _suspects.Add(suspect, number);
        return suspect;
    }

    /// <summary>Deletes the files without a reference when their readers have ended.</summary>
    /// <param name="partition">The partition. Null if the engine does not have it.</param>
    /// <param name="number">Number of the partition on this node.</param>
    /// <param name="suspects">Results of <see cref="Suspect"/>, whose commit has ended.</param>
    public void Settle(Partition? partition, uint number, List<UnusedObject> suspects)
    {
        List<UnusedObject> unused = [];
        try
        {
            unused = FindUnused(partition, number, suspects);
        }
        catch (StorageException)
        {
            // The store is closed or has failed. Its next start sweeps the folder.
        }

        Forget(suspects.Except(unused));
        if (unused.Count > 0)
        {
            Failpoints.Hit(Failpoint.ObjectFreed);
            context.Objects.Readers.AfterReaders(() => Start(() => DeleteAsync(number, unused)));
        }
    }

    /// <summary>Starts to check all files.</summary>
    public void SweepAll()
    {
        _isSweeping = true;
        Start(async () =>
        {
            await SweepAsync("");
            _isSweeping = false;
        });
    }

    /// <summary>Starts to check the files of a partition that was deleted.</summary>
    public void Sweep(uint number) => Start(() => SweepAsync(ObjectId.FolderOf(number)));

    /// <summary>Deletes the unused files that an erasure covers, also if they have readers.</summary>
    /// <exception cref="StorageException">The disk has failed.</exception>
    public async Task EraseAsync(Partition partition, Predicate<UnusedObject> isErased)
    {
        var number = partition.Keys.Number;
        if (_isSweeping)
        {
            await SweepAsync(ObjectId.FolderOf(number));
        }

        List<UnusedObject> suspects;
        lock (_lock)
        {
            suspects = [.. _suspects.Where(one => one.Value == number).Select(one => one.Key)];
        }

        await DeleteAsync(number, FindUnused(partition, number, suspects.FindAll(isErased)));
    }

    private void Start(Func<Task> work) =>
        tasks.Start(() =>
            new BackgroundLoop(tasks, RetryDelay, Work, "the data folder")
            {
                IsTransient = failure => failure is StorageException,
            }.RetryAsync(work)
        );

    private async Task SweepAsync(string prefix)
    {
        var files = await folder
            .ListAsync(prefix, CancellationToken.None)
            .Select(entry => ObjectId.ParseFile(entry.Name))
            .Where(file => file is not null)
            .ToLookupAsync(file => file!.Value.Partition, file => file!.Value.Id);
        var partitions = directory.All.ToDictionary(one => one.Keys.Number);
        HashSet<ObjectId> known;
        lock (_lock)
        {
            known = [.. _suspects.Keys.Select(suspect => suspect.Id)];
        }

        foreach (var group in files)
        {
            // A known file keeps its owner, so that the erasure of another key spares its readers.
            var partition = partitions.GetValueOrDefault(group.Key);
            var ids = group.Where(id => partition is null || !known.Contains(id));
            var suspects = ids.Select(id => Suspect(group.Key, id, [])).ToList();
            Settle(partition, group.Key, suspects);
        }
    }

    private List<UnusedObject> FindUnused(
        Partition? partition,
        uint number,
        List<UnusedObject> suspects
    )
    {
        // Only the commit that writes an object can add a reference, so this check precedes the snapshot.
        var ended = suspects.FindAll(suspect => !context.Objects.Writing.ContainsKey(suspect.Id));
        if (ended.Count == 0)
        {
            return ended;
        }

        var queue = partition is { IsDeleted: false } ? partition.Queue : null;
        using var view = queue?.OpenConfirmed() ?? context.Keyspace.OpenSnapshot();
        return ended.FindAll(one =>
            !ChunkReference.Exists(view, new PartitionKeys(number), one.Id)
        );
    }

    private async Task DeleteAsync(uint number, List<UnusedObject> unused)
    {
        // A power failure must not bring back a reference whose file is deleted.
        if (
            unused.Count > 0
            && !context.Sync
            && context.Keyspace.Sync() is { IsWritten: false } failed
        )
        {
            throw new StorageException(
                StorageError.Failed,
                failed.Reason ?? "storage: syncing failed"
            );
        }

        foreach (var one in unused)
        {
            if (context.Objects.IsClosed)
            {
                throw new StorageException(StorageError.Closed, "storage: the engine is closed");
            }

            await folder.DeleteAsync(one.Id.NameIn(number), CancellationToken.None);
        }

        Forget(unused);
    }

    private void Forget(IEnumerable<UnusedObject> suspects)
    {
        using var locked = _lock.EnterScope();
        foreach (var suspect in suspects)
        {
            _suspects.Remove(suspect);
        }
    }
}
