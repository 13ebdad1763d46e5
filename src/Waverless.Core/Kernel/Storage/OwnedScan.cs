using Waverless.Apps;

namespace Waverless.Kv;

/// <summary>
/// Scans only the keys that a layout assigns to a partition. During repartitioning, a partition also
/// contains copies of keys that belong to other partitions.
/// </summary>
/// <param name="layout">Layout of the stored data.</param>
/// <param name="partition">Number of the partition.</param>
/// <param name="scan">Reads a page of all keys in the partition.</param>
internal sealed class OwnedScan(
    KeyPartitioner layout,
    int partition,
    Func<KvRange, ValueTask<KvPage>> scan
)
{
    /// <summary>Whether keys that exist in every partition belong only to partition 0.</summary>
    public bool IsMerged { get; init; }

    /// <summary>Reads a page. The page is empty only if it is the last.</summary>
    public async ValueTask<KvPage> ReadAsync(KvRange range)
    {
        var limit = range.Limit > 0 ? range.Limit : int.MaxValue;
        while (true)
        {
            var page = await scan(range);
            var owned = page.Entries.Where(IsOwned).ToList();
            if (owned.Count > limit)
            {
                return new KvPage(owned[..limit], owned[limit].Key);
            }

            if (owned.Count > 0 || page.Next is not { } next)
            {
                return new KvPage(owned, page.Next);
            }

            range = range.ContinueAt(next) with { Limit = int.MaxValue };
        }
    }

    private bool IsOwned(KvEntry entry) =>
        layout.PartitionOf(entry.Key.Span) == partition
        || (!IsMerged && DerivedKeys.IsPerPartition(entry.Key.Span));
}
