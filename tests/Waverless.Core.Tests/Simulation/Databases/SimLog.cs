using Waverless.Cluster;
using Waverless.Cluster.Placement;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Kv.Transfer;

namespace Waverless.Simulation.Databases;

/// <summary>The shared log of a simulated database, as one node uses it.</summary>
internal sealed class SimLog(SimDatabase database, NodeId self) : ISharedLog
{
    private const int TriesMax = 10;

    public IReplicaLog Replicas { get; } = new SimReplicaLog(database, self);

    public async Task<IReadOnlyList<LogHead>> FindAsync(
        IReadOnlyCollection<int> shards,
        CancellationToken ct
    )
    {
        await (database.BeforeFind?.Invoke() ?? Task.CompletedTask);
        return await database.RunAsync<IReadOnlyList<LogHead>>(() =>
            [
                .. database
                    .Tables.Partitions.Where(entry =>
                        shards.Contains(PartitionOwners.ShardOf(entry.Value.Partition))
                    )
                    .Select(entry => HeadOf(entry.Key, entry.Value)),
            ]
        );
    }

    public Task<LogHead> OpenAsync(PartitionId partition, LogStart first, CancellationToken ct) =>
        database.RunAsync(() =>
        {
            Demand(partition);
            foreach (var (id, known) in database.Tables.Partitions)
            {
                if (known.Partition == partition)
                {
                    return HeadOf(id, known);
                }
            }

            var made = new SimPartition(partition, first);
            if (first.Revision > 0)
            {
                made.Entries.Add(first.Revision, first.Records.ToArray());
            }

            database.Tables.Partitions.Add(database.Tables.Partitions.Count + 1, made);
            return HeadOf(database.Tables.Partitions.Count, made);
        });

    public async Task<LogHead> ReadAsync(LogHead head, ILogReader reader, CancellationToken ct)
    {
        await (database.BeforeRead?.Invoke(head.Partition, reader, ct) ?? Task.CompletedTask);
        var (claimed, records, entries) = await database.RunAsync(() =>
        {
            Demand(head.Partition);
            var partition = database.Tables.Partitions[head.Id];
            partition.Epoch = database.EpochAfter(partition.Epoch);
            return (
                HeadOf(head.Id, partition),
                partition.Records.ToArray(),
                partition.Entries.Where(entry => entry.Key > partition.Flushed).ToArray()
            );
        });
        foreach (var (key, value) in records)
        {
            reader.AddRecord(key, value);
        }

        foreach (var (_, entry) in entries)
        {
            reader.AddEntry(entry);
        }

        return claimed;
    }

    public async Task<ulong?> ReadOldestAsync(LogHead head, LogPortion portion, ILogReader reader)
    {
        var entries = await database.RunAsync(() =>
            database
                .Tables.Partitions[head.Id]
                .Entries.Where(entry => entry.Key <= portion.Through)
                .Where(entry => entry.Key > database.Tables.Partitions[head.Id].Flushed)
                .Take(portion.EntriesMax)
                .ToList()
        );
        entries.ForEach(entry => reader.AddEntry(entry.Value));
        return entries.Count == 0 ? null : entries[^1].Key;
    }

    public async ValueTask<LogOutcome> AppendAsync(
        LogHead head,
        ulong before,
        ulong revision,
        ReadOnlyMemory<byte> records,
        IExternalTransaction? within
    )
    {
        var entry = records.ToArray();
        if (database.BeforeAppend is { } delay && await delay() is { } failure)
        {
            return failure;
        }

        var mayBeStored = false;
        for (var tries = 0; tries < TriesMax; tries++)
        {
            try
            {
                var outcome = await database.SendAsync(() => Append(head, before, revision, entry));
                return outcome == LogOutcome.NotOwner && mayBeStored ? LogOutcome.Unknown : outcome;
            }
            catch (StorageException)
            {
                // The next attempt finds out, unless the owner changes.
                mayBeStored = true;
            }
        }

        return LogOutcome.Unknown;
    }

    public Task<bool> CheckpointAsync(
        LogHead head,
        ulong revision,
        IEnumerable<MovedRecord> changes
    )
    {
        var list = changes.ToList();
        database.BeforeCheckpoint?.Invoke(list.Count);
        return database.RunAsync(() =>
        {
            var partition = database.Tables.Partitions.GetValueOrDefault(head.Id);
            if (partition?.Epoch != head.Epoch)
            {
                return false;
            }

            foreach (var change in list)
            {
                Apply(partition.Records, change);
            }

            partition.Flushed = revision;
            var kept = partition
                .Followers.Where(one =>
                    database.Tables.Nodes.GetValueOrDefault(one.Key)?.IsPresent == true
                )
                .Where(_ => !database.OutrunsFollowers)
                .Min(one => (ulong?)one.Value);
            foreach (
                var old in partition
                    .Entries.Keys.Where(key => key <= revision && !(key >= kept))
                    .ToList()
            )
            {
                partition.Entries.Remove(old);
            }

            return true;
        });
    }

    private static void Apply(SortedDictionary<byte[], byte[]> records, MovedRecord change)
    {
        var key = change.Key.ToArray();
        if (!change.End.IsEmpty)
        {
            var end = change.End.ToArray();
            foreach (
                var old in records
                    .Keys.Where(old =>
                        old.AsSpan().SequenceCompareTo(key) >= 0
                        && old.AsSpan().SequenceCompareTo(end) < 0
                    )
                    .ToList()
            )
            {
                records.Remove(old);
            }
        }
        else if (change.Value is { } value)
        {
            records[key] = value.ToArray();
        }
        else
        {
            records.Remove(key);
        }
    }

    private LogHead HeadOf(long id, SimPartition partition) =>
        new(partition.Partition, id, partition.Epoch, partition.Incarnation, partition.Revision)
        {
            History = database.Server,
        };

    private LogOutcome Append(LogHead head, ulong before, ulong revision, byte[] entry)
    {
        // A promoted standby can lack the partition. PostgreSQL then finds no row, as for another epoch.
        if (!database.Tables.Partitions.TryGetValue(head.Id, out var partition))
        {
            return LogOutcome.NotOwner;
        }

        if (partition.Epoch != head.Epoch && database.Defect != SimDatabaseDefect.NoEpochCheck)
        {
            return LogOutcome.NotOwner;
        }

        if (partition.Revision != before && database.Defect != SimDatabaseDefect.NoRevisionCheck)
        {
            return partition.Revision == revision ? LogOutcome.Written : LogOutcome.HistoryLost;
        }

        partition.Entries[revision] = entry;
        partition.Revision = revision;
        return LogOutcome.Written;
    }

    private void Demand(PartitionId partition)
    {
        if (database.Tables.Shards[PartitionOwners.ShardOf(partition)].Node != self)
        {
            throw new StorageException(StorageError.Unavailable, $"another node owns {partition}");
        }
    }
}
