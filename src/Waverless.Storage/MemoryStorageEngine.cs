using System.Buffers;
using System.ComponentModel;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Maintenance;
using Waverless.Storage.Engine;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage;

/// <summary>
/// In-memory storage engine for tests and simulations. It uses the same rules, records and
/// revisions as the RocksDB engine. All work runs on the caller's thread, unless several threads
/// commit to the same partition at the same time. Thread-safe.
/// </summary>
/// <param name="limits">Limits of the engine. Null for the defaults.</param>
/// <param name="disk">Data to continue with. Null for a new, empty disk.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MemoryStorageEngine(StorageLimits? limits = null, MemoryDisk? disk = null)
    : IStorageEngine,
        IStoreMaintenance,
        ITriggerPause,
        ITokenSecret,
        ICoreEngine
{
    private readonly StorageLimits _limits = limits ?? new StorageLimits();
    private readonly MemoryDisk _disk = disk ?? new MemoryDisk();
    private EngineCore? _core;
    private LogSource? _log;
    private volatile bool _isFull;

    /// <inheritdoc />
    public StorageCapabilities Capabilities =>
        StorageCapabilities.LocalReads | StorageCapabilities.Linearizable;

    /// <summary>
    /// Function that returns the random id of a new store. A simulation can replace it.
    /// </summary>
    internal Func<Guid> NewId { get; init; } = Guid.NewGuid;

    /// <inheritdoc />
    public uint Incarnation => Core.Incarnation;

    /// <inheritdoc />
    public IReadOnlyCollection<PartitionId> Partitions => Core.Partitions;

    /// <inheritdoc />
    public ReadOnlyMemory<byte> TokenSecret => Core.TokenSecret;

    /// <inheritdoc />
    public bool TriggersPaused => Core.TriggersPaused;

    private EngineCore Core =>
        _core ?? throw new InvalidOperationException("The storage engine has not been opened.");

    /// <summary>Whether the engine simulates a full disk and rejects commits.</summary>
    internal bool IsFull
    {
        get => _isFull;
        set => _isFull = value;
    }

    EngineCore ICoreEngine.Core => Core;

    bool IObjectEngine.HasObjectFolder => ObjectFolder is not null;

    private IObjectStore? ObjectFolder => _log is null ? _disk.Objects : null;

    /// <inheritdoc />
    public ValueTask OpenAsync(ICommitListener listener, TimeProvider time, CancellationToken ct)
    {
        var keyspace = new MemoryKeyspace(_disk.Volume);
        _core = new EngineCore(
            new EngineContext
            {
                Keyspace = keyspace,
                Objects = new(ObjectFolder),
                Limits = _limits,
                Listener = listener,
                Time = time,
                Issued = IssuedNumbers.Open(keyspace, static () => 0),
                Identity = StoreHeader.Open(keyspace, "the memory disk", time.GetUtcNow(), NewId),
                Sync = false,
                SharedLog = _log,
            }
        );
        return default;
    }

    /// <inheritdoc />
    public ValueTask<KvRead> GetAsync(
        PartitionId p,
        KvKey key,
        ReadOptions how,
        IBufferWriter<byte> into,
        CancellationToken ct
    ) => Core.Reader.GetAsync(p, key, how, into, ct);

    /// <inheritdoc />
    public ValueTask<KvPage> ScanAsync(
        PartitionId p,
        KvRange range,
        ReadOptions how,
        CancellationToken ct
    ) => Core.Reader.ScanAsync(p, range, how, ct);

    /// <inheritdoc />
    public ValueTask<IReadSnapshot> SnapshotAsync(
        PartitionId p,
        ReadOptions how,
        CancellationToken ct
    ) => Core.Reader.SnapshotAsync(p, how, ct);

    /// <inheritdoc />
    public ValueTask<IReadOnlyList<ExpiringKey>> ReadExpiringAsync(
        PartitionId p,
        long fromMs,
        long untilMs,
        int limit,
        CancellationToken ct
    ) => Core.Reader.ReadExpiringAsync(p, fromMs, untilMs, limit);

    /// <inheritdoc />
    public ValueTask<CommitResult> CommitAsync(
        PartitionId p,
        Commit commit,
        CancellationToken ct
    ) =>
        IsFull
            ? new(CommitResult.Rejected(CommitRejection.StorageFull, "storage: the disk is full"))
            : Core.CommitAsync(p, commit, ct);

    /// <inheritdoc />
    public IAsyncEnumerable<KvChange> WatchAsync(
        PartitionId p,
        Revision after,
        CancellationToken ct
    ) => Core.WatchAsync(p, after, ct);

    /// <inheritdoc />
    public ValueTask<IReadOnlyList<StoredEvent>> ReadEventsAsync(
        PartitionId p,
        EventQuery query,
        EventPosition after,
        int limit,
        CancellationToken ct
    ) => Core.Reader.ReadEventsAsync(p, query, after, limit);

    /// <inheritdoc />
    public ValueTask<IReadOnlyList<string>> ReadEventFunctionsAsync(
        PartitionId p,
        EventState state,
        CancellationToken ct
    ) => Core.Reader.ReadEventFunctionsAsync(p, state);

    /// <inheritdoc />
    public ValueTask SetTriggersPausedAsync(bool paused, CancellationToken ct) =>
        Core.SetTriggersPausedAsync(paused);

    void ILoggedEngine.UseLog(LogSource source) => _log = source;

    /// <inheritdoc />
    public Task<BackupReport> BackupAsync(string folder, CancellationToken ct = default) =>
        throw new StorageException(
            StorageError.Unsupported,
            "storage: the in-memory engine does not support backups; use the RocksDB engine"
        );

    /// <inheritdoc />
    public Task<IntegrityReport> VerifyAsync(CancellationToken ct = default) =>
        Core.VerifyAsync(static () => { }, ct);

    /// <inheritdoc />
    public Task<StoreStatistics> GetStatisticsAsync(CancellationToken ct = default) =>
        Core.GetStatisticsAsync(null, ct);

    /// <inheritdoc />
    public ValueTask DisposeAsync() => _core?.CloseAsync() ?? default;
}
