using Waverless.Cluster.Leases;
using Waverless.Kv;
using Waverless.Kv.Transfer;

namespace Waverless.Cluster.Placement;

/// <summary>
/// Tracks the owner of each partition, based on this node's placement map. Also tracks whether this
/// node is serving its own partitions. Thread-safe. Lookups neither lock nor allocate.
/// </summary>
/// <param name="self">The id of this node.</param>
/// <param name="coordinator">
/// The node that owns the cluster's metadata, unless the map names another node.
/// </param>
/// <param name="map">The initial placement map.</param>
internal sealed class PartitionOwners(NodeId self, NodeId coordinator, PlacementMap map)
{
    private readonly Lock _lock = new();

    /// <summary>Shard number of the cluster's metadata.</summary>
    public const int MetadataShard = Shards.Count;

    private readonly bool[] _isClosed = new bool[Shards.Count + 1];
    private volatile int _closedCount;
    private volatile PlacementMap _map = map;
    private volatile string? _suspendReason;
    private volatile string? _outage;
    private volatile int _changes;

    public NodeId Self => self;

    public PlacementMap Map => _map;

    /// <summary>The lease of this node. Null unless the cluster shares a database.</summary>
    public NodeLease? Lease { get; set; }

    /// <summary>
    /// Whether this node waits for a call to <see cref="Open"/> before it serves a newly assigned shard.
    /// </summary>
    public bool DefersNewShards { get; set; }

    /// <summary>
    /// The reason why this node serves none of its partitions, such as missing data. Null if the
    /// node serves them.
    /// </summary>
    public string? SuspendReason => _suspendReason;

    /// <summary>The reason why no node can serve any partition at present. Null if there is none.</summary>
    public string? Outage
    {
        get => _outage;
        set => _outage = value;
    }

    /// <summary>
    /// Raised after each change of the placement map, with the old and the new map. Handlers run
    /// for one change at a time.
    /// </summary>
    public event Action<PlacementMap, PlacementMap>? Changed;

    /// <summary>The owner of the cluster's metadata.</summary>
    public NodeId Coordinator => _map.Coordinator ?? coordinator;

    public NodeId OwnerOf(PartitionId partition) => OwnerOf(partition, _map);

    /// <summary>Returns the owner of a partition according to a given map.</summary>
    public NodeId OwnerOf(PartitionId partition, PlacementMap map) =>
        Shards.CanMove(partition) ? map.OwnerOf(partition) : map.Coordinator ?? coordinator;

    /// <summary>Returns the shard of a partition, or <see cref="MetadataShard"/>.</summary>
    public static int ShardOf(PartitionId partition) =>
        Shards.CanMove(partition) ? Shards.Of(partition) : MetadataShard;

    public bool IsLocal(PartitionId partition) => OwnerOf(partition, _map) == self;

    /// <summary>Returns whether this node owns and serves a partition.</summary>
    public bool IsServed(PartitionId partition) =>
        IsLocal(partition) && (_closedCount == 0 || !IsClosed(partition));

    /// <summary>Returns whether a partition is served, and a read need not wait for the lease.</summary>
    public bool CanRead(PartitionId partition) =>
        IsServed(partition) && _outage is null && Lease?.IsLate != true;

    /// <summary>
    /// A counter that changes before this node gives up a partition. Read the counter, then check
    /// that the partition is served. If the counter is unchanged after a read of the partition, the
    /// node served the partition during the whole read. Comparing the counter is cheaper than a
    /// second call to <see cref="IsServed"/>.
    /// </summary>
    public int Changes => _changes;

    /// <summary>Returns whether a shard is temporarily not served by this node.</summary>
    public bool IsClosed(int shard) => Volatile.Read(ref _isClosed[shard]);

    /// <summary>Stops serving a shard because it is being moved from or to this node.</summary>
    public void Close(int shard)
    {
        lock (_lock)
        {
            Set(shard, isClosed: true);
        }
    }

    /// <summary>Starts serving a shard.</summary>
    public void Open(int shard)
    {
        lock (_lock)
        {
            if (_suspendReason is null)
            {
                Set(shard, isClosed: false);
            }
        }
    }

    /// <summary>Stops serving this node's partitions until the process ends.</summary>
    /// <param name="reason">The reason, which is returned to callers.</param>
    public void Suspend(string reason)
    {
        lock (_lock)
        {
            _suspendReason = reason;
            for (var shard = 0; shard < Shards.Count; shard++)
            {
                Set(shard, isClosed: true);
            }
        }
    }

    /// <summary>
    /// Stops serving all partitions, including the cluster's metadata, because another process has
    /// replaced this one.
    /// </summary>
    /// <param name="reason">The reason, which is returned to callers.</param>
    public void SuspendAll(string reason)
    {
        Close(MetadataShard);
        Suspend(reason);
    }

    /// <summary>
    /// Replaces the placement map if the given map has a higher epoch and a matching
    /// <see cref="PlacementMap.History"/>. Returns true if the map was replaced.
    /// </summary>
    public bool TryUpdate(PlacementMap? map) =>
        map is not null
        && TryUpdate(
            map,
            static (map, before) => map.Epoch > before.Epoch && map.HasSameHistory(before)
        );

    /// <summary>
    /// Switches to a placement map from another sequence of maps, regardless of its epoch. Does
    /// nothing if both maps have the same <see cref="PlacementMap.History"/>, or if either history is
    /// 0 (unknown).
    /// </summary>
    public void Adopt(PlacementMap map) =>
        TryUpdate(map, static (map, before) => !map.HasSameHistory(before));

    private bool TryUpdate(PlacementMap map, Func<PlacementMap, PlacementMap, bool> isWanted)
    {
        lock (_lock)
        {
            var before = _map;
            if (!isWanted(map, before))
            {
                return false;
            }

            map = map.WithDefaultsFrom(before);

            // Close newly assigned shards before the new map is visible, so that they are not
            // served before their data is loaded.
            for (var shard = 0; DefersNewShards && shard < Shards.Count; shard++)
            {
                if (before.Owners[shard] != self && map.Owners[shard] == self)
                {
                    Set(shard, isClosed: true);
                }
            }

            var keeper = map.Coordinator;
            if (DefersNewShards && keeper == self && before.Coordinator != self)
            {
                Set(MetadataShard, isClosed: true);
            }

            _map = map;
            _changes++;
            for (var shard = 0; shard < Shards.Count; shard++)
            {
                if (map.Owners[shard] != self && _suspendReason is null)
                {
                    Set(shard, isClosed: false);
                }
            }

            if (keeper is not null && keeper != self && _suspendReason is null)
            {
                Set(MetadataShard, isClosed: false);
            }

            Changed?.Invoke(before, map);
            return true;
        }
    }

    private bool IsClosed(PartitionId partition) => IsClosed(ShardOf(partition));

    private void Set(int shard, bool isClosed)
    {
        if (_isClosed[shard] != isClosed)
        {
            Volatile.Write(ref _isClosed[shard], isClosed);
            _closedCount += isClosed ? 1 : -1;
            _changes++;
        }
    }
}
