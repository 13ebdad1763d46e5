using Waverless.Events;
using Waverless.Maintenance;
using Waverless.Storage.Apply;
using Waverless.Storage.Backups;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Engine;

/// <summary>Measures the size of a store and its partitions.</summary>
internal static class StoreSizes
{
    /// <summary>Returns the statistics of a store.</summary>
    public static StoreStatistics Read(
        IKeyspace keyspace,
        IEnumerable<Partition> partitions,
        string? folder,
        CancellationToken ct
    )
    {
        var measured = new List<PartitionStatistics>();
        var ordered = partitions
            .OrderBy(p => p.Id.App, StringComparer.Ordinal)
            .ThenBy(p => p.Id.Number);
        foreach (var partition in ordered)
        {
            ct.ThrowIfCancellationRequested();
            measured.Add(Read(keyspace, partition));
        }

        var sizes = keyspace.GetSizes();
        return new StoreStatistics(
            sizes.TableBytes,
            sizes.LogBytes,
            sizes.MemoryBytes,
            folder is null ? null : DiskSpace.FreeBytes(folder),
            measured
        );
    }

    /// <summary>Returns the approximate size of all records of a partition.</summary>
    public static long Estimate(IKeyspace keyspace, PartitionKeys keys)
    {
        Span<byte> end = stackalloc byte[PartitionKeys.PrefixBytes];
        keys.Prefix(end, (KeySpace)byte.MaxValue);
        return keyspace.ApproximateBytes(end[..^1], end);
    }

    private static PartitionStatistics Read(IKeyspace keyspace, Partition partition)
    {
        var keys = partition.Keys;
        return new PartitionStatistics(
            partition.Id,
            Usage.Load(keyspace, keys) is { } usage
                ? new SizeEstimate(usage.Keys, usage.Bytes, IsExact: true)
                : Data(keyspace, keys),
            Events(keyspace, keys),
            ChangeLog(keyspace, partition)
        );
    }

    private static SizeEstimate Data(IKeyspace keyspace, PartitionKeys keys)
    {
        var values = new RecordCount(keyspace).Add(keys, KeySpace.Values).Result;
        var blobs = new RecordCount(keyspace).AddBlobs(keys).Result;
        return new(values.Count, values.Bytes + blobs.Bytes, values.IsExact && blobs.IsExact);
    }

    private static Dictionary<EventState, SizeEstimate> Events(
        IKeyspace keyspace,
        PartitionKeys keys
    )
    {
        var found = new Dictionary<EventState, SizeEstimate>();
        var reader = new EventReader(keyspace, keys);
        foreach (var state in Enum.GetValues<EventState>())
        {
            var count = new RecordCount(keyspace);
            foreach (var (from, to) in reader.Ranges(state))
            {
                count.Add(from, to);
            }

            if (count.Result.Count > 0)
            {
                found[state] = count.Result;
            }
        }

        return found;
    }

    private static ChangeLogStatistics ChangeLog(IKeyspace keyspace, Partition partition)
    {
        var progress = partition.Progress;
        var (floor, last) = (progress.Floor, progress.Last);
        var size = new RecordCount(keyspace).AddChangeLog(partition.Keys, floor).Result;
        return new ChangeLogStatistics(size.Count == 0 ? 0 : floor + 1, last, size);
    }
}
