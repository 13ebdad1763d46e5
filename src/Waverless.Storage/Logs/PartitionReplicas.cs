using System.Collections.Concurrent;
using Waverless.Concurrency;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Storage.Engine;
using Waverless.Storage.Moves;

namespace Waverless.Storage.Logs;

/// <summary>The records of a partition, before the engine serves them.</summary>
/// <param name="Import">Holds the records.</param>
/// <param name="Head">The state of the log that the records show.</param>
/// <param name="Length">The entries that the checkpoint does not cover.</param>
internal sealed record LoadedCopy(PartitionImport Import, LogHead Head, LogLength Length);

/// <summary>
/// Keeps replicas as unfinished imports, which no read can see. One operation at a time uses a replica.
/// </summary>
internal sealed class PartitionReplicas(
    EngineContext context,
    PartitionDirectory directory,
    IReplicaLog log
) : IPartitionReplicas
{
    private readonly ConcurrentDictionary<PartitionId, Replica> _replicas = new();
    private readonly LoadTimeouts _timeouts = new();

    public List<PartitionId> Ids =>
        [
            .. _replicas
                .Where(entry => entry.Value.Head is not null)
                .Select(entry => entry.Key)
                .OrderBy(id => id.App, StringComparer.Ordinal)
                .ThenBy(id => id.Number),
        ];

    /// <summary>Adds a replica that an earlier process has left.</summary>
    public void Add(KeptCopy kept) => Use(_replicas[kept.Head.Partition] = new(), kept);

    /// <summary>Returns the replicas that are not being changed, and prevents their further use.</summary>
    public IEnumerable<KeptCopy> Close()
    {
        foreach (var replica in _replicas.Values)
        {
            if (replica.Mutex.TryEnter() && replica is { Import: { } import, Head: { } head })
            {
                yield return new(head, import.Number);
            }
        }
    }

    /// <summary>Returns the revision of the partition's replica. 0 if there is none.</summary>
    public ulong RevisionOf(LogHead head) =>
        _replicas.GetValueOrDefault(head.Partition) is { Import: not null, Head: { } own }
        && (own.Id, own.Incarnation) == (head.Id, head.Incarnation)
            ? own.Revision
            : 0;

    public void Demote(PartitionId partition)
    {
        var replica = _replicas.GetOrAdd(partition, static _ => new());
        if (!replica.Mutex.TryEnter())
        {
            return;
        }

        try
        {
            if (directory.Find(partition) is { } served && KeptCopy.Of(context, served) is { } copy)
            {
                replica.Discard();
                directory.Hide(partition);
                Use(replica, copy);
                replica.Import!.WasVisible = true;
            }
        }
        finally
        {
            replica.Mutex.Exit();
        }
    }

    public async Task<bool> FollowAsync(LogHead head, CancellationToken ct)
    {
        var replica = _replicas.GetOrAdd(head.Partition, static _ => new());
        await replica.Mutex.EnterAsync(CancellationToken.None);
        try
        {
            if (directory.Find(head.Partition) is not null)
            {
                return false;
            }

            if (
                replica.IsOf(head)
                && (replica.IsCurrent(head) || await TryCatchUpAsync(replica, ct))
            )
            {
                return true;
            }

            await ReadCheckpointAsync(replica, head, ct);
            if (!await TryCatchUpAsync(replica, ct))
            {
                throw new StorageException(
                    StorageError.Unavailable,
                    $"The log of {head.Partition} was shortened during the load, usually by an erasure."
                );
            }

            return true;
        }
        finally
        {
            replica.Mutex.Exit();
        }
    }

    /// <summary>
    /// Becomes the owner of a partition's log, and completes its replica. Null if there is no usable one.
    /// </summary>
    /// <inheritdoc cref="ILoggedEngine.LoadAsync" path="/exception"/>
    public async ValueTask<LoadedCopy?> TakeOverAsync(LogHead head, CancellationToken ct)
    {
        if (!_replicas.TryGetValue(head.Partition, out var replica))
        {
            return null;
        }

        // A running load ends sooner than a new one would.
        await replica.Mutex.EnterAsync(CancellationToken.None);
        try
        {
            if (
                replica.IsOf(head)
                && await ReadAsync(replica, log.TakeOverAsync, ct) is var (read, length)
            )
            {
                var copy = new LoadedCopy(replica.Import!, read, length);
                (replica.Import, replica.Head) = (null, null);
                return copy;
            }

            replica.Discard();
            return null;
        }
        finally
        {
            replica.Mutex.Exit();
        }
    }

    public async Task UnfollowAsync(PartitionId partition, CancellationToken ct)
    {
        if (!_replicas.TryGetValue(partition, out var replica))
        {
            return;
        }

        await replica.Mutex.EnterAsync(CancellationToken.None);
        try
        {
            replica.Discard();
            await (replica.Head is { } head ? log.UnfollowAsync(head, ct) : Task.CompletedTask);
            replica.Head = null;
        }
        finally
        {
            replica.Mutex.Exit();
        }
    }

    private void Use(Replica replica, KeptCopy copy)
    {
        (replica.Head, replica.IsRegistered) = (copy.Head, false);
        replica.Import = directory.Resume(copy.Head.Partition, copy.Head.Incarnation, copy.Number);
    }

    private async Task ReadCheckpointAsync(Replica replica, LogHead head, CancellationToken ct)
    {
        replica.Discard();
        replica.Head = head;
        replica.Import = directory.Import(head.Partition, head.Incarnation);
        try
        {
            replica.Head = await ReadAsync(replica, log.ReadCheckpointAsync, ct);
        }
        catch
        {
            replica.Discard();
            throw;
        }
    }

    private async Task<bool> TryCatchUpAsync(Replica replica, CancellationToken ct)
    {
        if (await ReadAsync(replica, log.ReadAfterAsync, ct) is { } read)
        {
            (replica.Head, replica.IsRegistered) = (read, true);
            return true;
        }

        replica.Discard();
        return false;
    }

    private async Task<T> ReadAsync<T>(
        Replica replica,
        Func<LogHead, ILogReader, CancellationToken, Task<T>> read,
        CancellationToken ct
    )
    {
        var head = replica.Head!;
        var reader = new LogImport(context, replica.Import!.Number);
        try
        {
            using (reader)
            {
                var result = await _timeouts.RunAsync(
                    head.Partition,
                    reader.Progress,
                    ct => read(head, reader, ct),
                    ct
                );
                reader.Flush();
                return result;
            }
        }
        catch
        {
            // The log has not confirmed that the entries which have arrived continue the replica.
            if (reader.Length.Entries > 0)
            {
                replica.Discard();
            }

            throw;
        }
    }

    private sealed class Replica
    {
        public Gate Mutex { get; } = new(concurrency: 1, queueMax: int.MaxValue);

        /// <summary>The replica's state. Null if the log keeps no entries for it.</summary>
        public LogHead? Head { get; set; }

        /// <summary>Null if there are no usable records.</summary>
        public PartitionImport? Import { get; set; }

        /// <summary>Whether the log knows of the replica, and keeps the entries that it lacks.</summary>
        public bool IsRegistered { get; set; }

        public bool IsCurrent(LogHead head) =>
            IsRegistered && (Head!.History, Head.Revision) == (head.History, head.Revision);

        public bool IsOf(LogHead head) =>
            Import is not null && (Head!.Id, Head.Incarnation) == (head.Id, head.Incarnation);

        public void Discard()
        {
            var import = Import;
            Import = null;
            import?.Discard();
        }
    }
}
