using System.Collections.Concurrent;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Repartitioning;

/// <summary>A record of the next layout.</summary>
internal readonly record struct RecordCopy(int Partition, KvEntry Entry);

/// <summary>A record of the current layout, and the records that it needs in the next one.</summary>
/// <param name="Area">Area of the record and of its copies.</param>
/// <param name="Key">Key of the record.</param>
/// <param name="IsLeaving">Whether the next layout lacks the record itself.</param>
/// <param name="Copies">The records to create.</param>
internal sealed record Relocation(KeyArea Area, KvKey Key, bool IsLeaving, RecordCopy[] Copies);

/// <summary>Decides where the records of one partition belong in the next layout.</summary>
internal sealed class RecordPlacement(
    LayoutStore store,
    DeployedApp app,
    int at,
    LayoutPlan plan,
    LayoutParts parts
)
{
    private readonly ConcurrentDictionary<string, bool> _warned = new(StringComparer.Ordinal);

    public LayoutStore Store => store;

    public DeployedApp App => app;

    /// <summary>Number of the partition that has the records now.</summary>
    public int At => at;

    public LayoutPlan Plan => plan;

    public LayoutParts Parts => parts;

    public KeyPartitioner Next { get; } = plan.Other.ToPartitioner(store.App, 0, []);

    /// <summary>Returns the relocations of a record, and of the records that depend on it.</summary>
    /// <param name="area">Area of the record.</param>
    /// <param name="key">Key of the record.</param>
    /// <param name="entry">The record. Null if it has been deleted.</param>
    public async Task<IEnumerable<Relocation>> OfAsync(KeyArea area, KvKey key, KvEntry? entry)
    {
        if (area == KeyArea.Data)
        {
            return DerivedKeys.IsPerPartition(key.Span)
                ? [new(area, key, IsLeaving: entry is not null && at >= Next.Count, [])]
                : [To(PartitionOf(key.Span), area, key, entry)];
        }

        return parts.Plugins.KindOf(key.Span) is IMovableKind kind
            ? await kind.PlaceAsync(this, key, entry)
            : [];
    }

    /// <summary>Returns true only once for each subject of a warning.</summary>
    public bool IsFirstWarning(string subject) => _warned.TryAdd(subject, true);

    /// <summary>Places a data key. A key that the current layout does not find stays where it is.</summary>
    public int PartitionOf(ReadOnlySpan<byte> key) =>
        plan.Layout.PartitionOf(key) == at ? Next.PartitionOf(key) : at;

    /// <summary>Sends a system record to a partition. The entry can have another key or value.</summary>
    public Relocation To(int partition, KvKey key, KvEntry? entry) =>
        To(partition, KeyArea.System, key, entry);

    private Relocation To(int partition, KeyArea area, KvKey key, KvEntry? entry) =>
        entry is { } copy && (partition != at || copy.Key != key)
            ? new(area, key, IsLeaving: true, [new(partition, copy)])
            : new(area, key, IsLeaving: false, []);

    /// <summary>Adds the partition key to a record that stays. If it has changed, it is marked.</summary>
    public async Task ReplaceAsync(KvEntry stored, ReadOnlyMemory<byte> value)
    {
        if (!stored.Value.Span.SequenceEqual(value.Span))
        {
            var commit = new Commit();
            commit.Relocate(stored.Number);
            LayoutStore.Require(commit, stored.Key.Span, stored.Number);
            commit.Put(KeyArea.System, stored with { Value = value });
            await store.TryCommitAsync(at, commit, plan.Epoch);
        }
    }
}
