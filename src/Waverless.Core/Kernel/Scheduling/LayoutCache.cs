using System.Runtime.CompilerServices;
using Waverless.Cluster;

namespace Waverless.Scheduling;

/// <summary>
/// Caches the <see cref="ClusterLayout"/> of recent cluster snapshots. A layout covers either all
/// nodes or the nodes that match a function's affinity. Thread-safe without locks.
/// </summary>
internal sealed class LayoutCache
{
    private const int EntriesMax = 16;

    private readonly Entry?[] _entries = new Entry?[EntriesMax];

    public ClusterLayout Of(ClusterSnapshot cluster)
    {
        ref var place = ref _entries[(uint)RuntimeHelpers.GetHashCode(cluster) % EntriesMax];
        var entry = Volatile.Read(ref place);
        if (entry is null || !ReferenceEquals(entry.Cluster, cluster))
        {
            entry = new Entry(cluster, new ClusterLayout(cluster));
            Volatile.Write(ref place, entry);
        }

        return entry.Layout;
    }

    private sealed record Entry(ClusterSnapshot Cluster, ClusterLayout Layout);
}
