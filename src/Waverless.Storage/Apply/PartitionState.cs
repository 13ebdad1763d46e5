using System.Buffers.Binary;
using Waverless.Kv;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Apply;

/// <summary>
/// In-memory state of a partition that is needed to apply commits. All of it can be loaded again
/// from the store. Not thread-safe: the partition's sequencer serializes all changes.
/// </summary>
internal sealed class PartitionState
{
    private PartitionState(IKeyspace keyspace, PartitionKeys keys)
    {
        Functions = FunctionRegistry.Load(keyspace, keys);
        Commands = CommandWindow.Load(keyspace, keys);
        Accepted = AcceptedEvents.Load(keyspace, keys);
        Usage = Apply.Usage.Load(keyspace, keys);
        Deferred = DeferredRecord.Load(keyspace, keys);
    }

    /// <summary>Revision number of the newest commit. 0 if there is none.</summary>
    public ulong LastRevision { get; set; }

    /// <summary>
    /// Store time of the newest commit, in Unix milliseconds (<see cref="StoreClock"/>).
    /// </summary>
    public long StoreTimeMs { get; set; }

    /// <summary>
    /// Revision number of the newest commit that was removed from the change log.
    /// </summary>
    public ulong ChangeLogFloor { get; set; }

    /// <summary>Whether the change log has the default limits, unless the host sets others.</summary>
    public bool HasDefaultLimits { get; private set; }

    /// <summary>Whether the next batch must add the <see cref="DefaultLimitsMark"/>.</summary>
    public bool NeedsLimitsMark { get; set; }

    /// <summary>Bytes that the unwritten batch adds to the change log.</summary>
    public long AddedChangeBytes { get; set; }

    /// <summary>Quota of the last commit with changes. <see cref="long.MaxValue"/> if it had none.</summary>
    public long QuotaBytes { get; set; } = long.MaxValue;

    /// <summary>
    /// Number of keys, and total size in bytes of keys, values and blobs. Null until the first commit
    /// with a quota.
    /// </summary>
    public Usage? Usage { get; set; }

    /// <summary>Usage by tenant. Null until the first commit with a tenant's quota.</summary>
    public TenantMeter? Tenants { get; set; }

    /// <summary>Usage by prefix. Null until the first commit with a quota for system records.</summary>
    public RecordMeter? Records { get; set; }

    /// <summary>Number of timers, delayed messages and idempotency keys.</summary>
    public DeferredCounts Deferred { get; set; }

    /// <summary>
    /// Cache of value headers that avoids reads during commits. Null if the partition uses a shared
    /// log. With a shared log, changes reach the store later, and the cache must not be ahead of the
    /// store.
    /// </summary>
    public ValueHeaderCache? HeaderCache { get; set; }

    /// <summary>Functions that have ever had events.</summary>
    public FunctionRegistry Functions { get; }

    /// <summary>Latest command ids of each client.</summary>
    public CommandWindow Commands { get; }

    /// <summary>Events accepted from other partitions.</summary>
    public AcceptedEvents Accepted { get; }

    /// <summary>Loads the state of a partition. An empty partition has revision 0.</summary>
    public static PartitionState Load(IKeyspace keyspace, PartitionKeys keys)
    {
        var state = new PartitionState(keyspace, keys)
        {
            ChangeLogFloor = LoadFloor(keyspace, keys),
        };
        using var log = KeyspaceScan.OpenChangeLog(keyspace, keys, state.ChangeLogFloor);
        if (log.MoveToLast())
        {
            state.LastRevision = BinaryPrimitives.ReadUInt64BigEndian(
                log.Key[PartitionKeys.PrefixBytes..]
            );
            state.StoreTimeMs = new ChangeRecordReader(log.Value).StoreTimeMs;
        }

        var isMarked = DefaultLimitsMark.Exists(keyspace, keys);
        var isNew =
            state.LastRevision == 0 || FirstRevision.IsCreation(keyspace, keys, state.LastRevision);
        state.HasDefaultLimits = isMarked || isNew;
        state.NeedsLimitsMark = isNew && !isMarked;
        return state;
    }

    private static ulong LoadFloor(IKeyspace keyspace, PartitionKeys keys)
    {
        Span<byte> key = stackalloc byte[PartitionKeys.PrefixBytes];
        keys.Prefix(key, KeySpace.ChangeLogFloor);
        Span<byte> floor = stackalloc byte[sizeof(ulong)];
        return keyspace.Get(key, floor) == floor.Length
            ? BinaryPrimitives.ReadUInt64LittleEndian(floor)
            : 0;
    }
}
