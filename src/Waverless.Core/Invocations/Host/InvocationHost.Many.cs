using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Invocations;

internal sealed partial class InvocationHost
{
    public async ValueTask<IReadOnlyList<KvEntry?>> GetManyAsync(
        IReadOnlyCollection<KvKey> keys,
        CancellationToken ct
    )
    {
        ArgumentNullException.ThrowIfNull(keys);
        var function = Function;
        if (_isAtomic)
        {
            // All reads of a transaction come from its snapshot.
            return await SnapshotReads.ReadEachAsync(keys, (key, into) => GetAsync(key, into, ct));
        }

        var app = function.Address.App;
        var commits = runner.Commits;
        var places = new List<(KvKey Key, PartitionId Partition, KvKey Local)>(keys.Count);
        foreach (var key in keys)
        {
            DemandAccess(function, key.Span, KeyOperations.Get);
            var (partition, local) = commits.Locate(app, key);
            places.Add((key, partition, local));
        }

        Carried?.Drop();
        var began = commits.Metrics.Begin();
        try
        {
            var entries = await SnapshotReads.ReadAsync(commits.Engine, places, ct);
            var found = new KvPage([.. entries.OfType<KvEntry>()], null);
            commits.Metrics.RecordScan(app, began, found);
            _traffic.RecordRead(found);
            foreach (var entry in found.Entries)
            {
                _ownKey.RecordRead(entry.Key.Span, entry.Number);
            }

            return entries;
        }
        catch (StorageException failure)
        {
            throw ToException(failure);
        }
    }
}
