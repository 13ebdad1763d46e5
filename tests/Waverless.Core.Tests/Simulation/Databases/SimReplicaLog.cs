using Waverless.Cluster;
using Waverless.Cluster.Placement;
using Waverless.Kv;
using Waverless.Kv.Logs;

namespace Waverless.Simulation.Databases;

/// <summary>The shared log of a simulated database, as one node follows it.</summary>
internal sealed class SimReplicaLog(SimDatabase database, NodeId self) : IReplicaLog
{
    public async Task<LogHead> ReadCheckpointAsync(
        LogHead head,
        ILogReader reader,
        CancellationToken ct
    )
    {
        var replica = await database.RunAsync(() =>
        {
            var partition = Find(head);
            partition.Followers[self.Value] = partition.Flushed;
            if (partition.Flushed > 0)
            {
                partition.Entries.TryAdd(partition.Flushed, []);
            }

            return head with
            {
                Revision = partition.Flushed,
                History = database.Server,
            };
        });
        await (database.BeforeRead?.Invoke(head.Partition, reader, ct) ?? Task.CompletedTask);
        foreach (var (key, value) in await database.RunAsync(() => Find(head).Records.ToArray()))
        {
            reader.AddRecord(key, value);
        }

        return replica;
    }

    public async Task<LogHead?> ReadAfterAsync(
        LogHead replica,
        ILogReader reader,
        CancellationToken ct
    )
    {
        if (await ReadEntriesAsync(replica, reader) is not { } last)
        {
            return null;
        }

        await database.RunAsync(() => Find(replica).Followers[self.Value] = last);
        return replica with { Revision = last };
    }

    public async Task<(LogHead Head, LogLength Length)?> TakeOverAsync(
        LogHead replica,
        ILogReader reader,
        CancellationToken ct
    )
    {
        var (claimed, entries) = await database.RunAsync(() =>
        {
            if (database.Tables.Shards[PartitionOwners.ShardOf(replica.Partition)].Node != self)
            {
                throw Unavailable($"another node owns {replica.Partition}");
            }

            var partition = Find(replica);
            partition.Epoch = database.EpochAfter(partition.Epoch);
            return (
                replica with
                {
                    Epoch = partition.Epoch,
                    Revision = partition.Revision,
                },
                partition.Entries.Where(entry => entry.Key > partition.Flushed).ToList()
            );
        });
        if (await ReadEntriesAsync(replica, reader) is null)
        {
            return null;
        }

        await UnfollowAsync(replica, ct);
        database.Takeovers++;
        return (claimed, new(entries.Count, entries.Sum(entry => entry.Value.Length)));
    }

    public Task UnfollowAsync(LogHead replica, CancellationToken ct) =>
        database.RunAsync(() =>
            database.Tables.Partitions.GetValueOrDefault(replica.Id)?.Followers.Remove(self.Value)
        );

    private static StorageException Unavailable(string reason) =>
        new(StorageError.Unavailable, reason);

    private SimPartition Find(LogHead head) =>
        database.Tables.Partitions.GetValueOrDefault(head.Id)
        ?? throw Unavailable($"{head.Partition} is not in the database");

    private async Task<ulong?> ReadEntriesAsync(LogHead replica, ILogReader reader)
    {
        var (entries, isWhole) = await database.RunAsync(() =>
        {
            var partition = Find(replica);
            return (
                partition.Entries.Where(entry => entry.Key > replica.Revision).ToList(),
                database.Defect == SimDatabaseDefect.NoGapCheck
                    || (
                        replica.History == database.Server
                        && (
                            partition.Flushed == replica.Revision
                            || partition.Entries.ContainsKey(replica.Revision)
                        )
                    )
            );
        });
        entries
            .FindAll(entry => entry.Value is not [])
            .ForEach(entry => reader.AddEntry(entry.Value));
        return !isWhole ? null
            : entries is [.., var last] ? last.Key
            : replica.Revision;
    }
}
