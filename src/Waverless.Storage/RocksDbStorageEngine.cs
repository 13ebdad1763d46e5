using System.Buffers;
using System.Buffers.Binary;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Maintenance;
using Waverless.Storage.Backups;
using Waverless.Storage.Diagnostics;
using Waverless.Storage.Engine;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Logs;
using Waverless.Storage.Native;
using Waverless.Storage.Objects;
using Waverless.Storage.Recovery;

namespace Waverless.Storage;

/// <summary>
/// Storage engine that stores all partitions of a node in one RocksDB database. Each commit is an
/// atomic batch, and the commits of a partition are applied in order. Reads complete synchronously,
/// and so do commits with <see cref="StorageDurability.Process"/> if the partition is idle.
/// Thread-safe.
/// </summary>
/// <param name="options">Data folder and settings.</param>
internal sealed class RocksDbStorageEngine(RocksDbStorageOptions options)
    : IStorageEngine,
        IStoreMaintenance,
        ITriggerPause,
        ITokenSecret,
        IStoreRoom,
        ICoreEngine
{
    private RocksDatabase? _database;
    private EngineBackup? _backup;
    private ReaderEpochs? _readers;
    private SpaceReclaimer? _reclaimer;
    private EngineCore? _core;
    private LogSource? _log;
    private KeptStore? _kept;

    /// <inheritdoc />
    public StorageCapabilities Capabilities =>
        StorageCapabilities.SurvivesProcess
        | StorageCapabilities.LocalReads
        | StorageCapabilities.Linearizable
        | StorageCapabilities.Backup
        | (
            options.Durability == StorageDurability.Disk || _log is not null
                ? StorageCapabilities.SurvivesPowerLoss
                : StorageCapabilities.None
        );

    /// <summary>Health of the store, which determines whether it accepts writes.</summary>
    public StorageHealth Health => Core.Health;

    /// <inheritdoc />
    public uint Incarnation => Core.Incarnation;

    /// <inheritdoc />
    public IReadOnlyCollection<PartitionId> Partitions => Core.Partitions;

    /// <inheritdoc />
    public ReadOnlyMemory<byte> TokenSecret => Core.TokenSecret;

    /// <inheritdoc />
    public bool TriggersPaused => Core.TriggersPaused;

    /// <summary>Whether the engine is open, and accepts no writes until it is opened again.</summary>
    internal bool HasStopped => _core?.Health == StorageHealth.Stopped;

    /// <summary>Waits for another process that has the folder open. Null to fail at once.</summary>
    internal FolderWait? FolderWait { get; set; }

    /// <summary>Creates the table of recent values. Null in tests that run without it.</summary>
    internal Func<RecentRecords>? Recent { get; init; } =
        static () => new(StoreMemory.RecentBytesMax);

    private EngineCore Core =>
        _core ?? throw new InvalidOperationException("The storage engine has not been opened.");

    EngineCore ICoreEngine.Core => Core;

    bool IObjectEngine.HasObjectFolder => _log is null;

    string? IStoreRoom.FindObstacle() => Core.FindObstacle();

    /// <inheritdoc />
    public ValueTask OpenAsync(ICommitListener listener, TimeProvider time, CancellationToken ct)
    {
        _kept?.Adopt();
        if (FolderWait is { } wait)
        {
            return WaitAndOpenAsync();
        }

        Open(FolderClaim.Acquire(options.Folder), listener, time);
        return default;

        async ValueTask WaitAndOpenAsync() =>
            Open(await wait.AcquireAsync(options, ct), listener, time);
    }

    private void Open(FolderClaim claim, ICommitListener listener, TimeProvider time)
    {
        var reserve = options.DiskReserveBytes ?? DiskSpace.Reserve(options);

        // A copy of a shared log is deleted after a crash, which frees its space.
        var ballast = _log is null ? new DiskBallast(options.Folder, reserve) : null;
        ballast?.ReleaseIfFull();
        var database = _database = RocksFolder.Open(options, claim);
        try
        {
            if (_log is not null)
            {
                database.DisableLog();
            }

            var guard = new DiskGuard(reserve, () => DiskSpace.FreeBytes(options.Folder), ballast);
            var keyspace = new RocksKeyspace(database, options.Folder, guard, Recent?.Invoke());
            var objects = new ObjectPlaces(OpenObjectFolder())
            {
                HasRoom = bytes => guard.CheckWrite(bytes) is null,
            };
            _readers = objects.Readers;
            _reclaimer = keyspace.Reclaimer;
            _backup = new EngineBackup(database, options.Folder, objects.Readers, time);
            var metrics = options.Meters is { } meters ? new StorageMetrics(meters, time) : null;

            // This keyspace has no check for free disk space. The store must open even on a full
            // disk, so that its data can be read.
            var unguarded = new RocksKeyspace(database, options.Folder);
            var life = StoreHeader.Open(unguarded, options.Folder, time.GetUtcNow(), Guid.NewGuid);
            SkipLostRevisions(database, unguarded, time.GetUtcNow());
            var issued = IssuedNumbers.Open(unguarded, () => HighestNumber(database));
            database.ReusedNumbersMax = issued.ReusedMax;
            var core = _core = new EngineCore(
                new EngineContext
                {
                    Keyspace = keyspace,
                    Objects = objects,
                    Limits = options.Limits,
                    Listener = listener,
                    Time = time,
                    Identity = life,
                    Issued = issued,
                    Metrics = metrics,
                    Logger = options.Logger,
                    Sync = options.Durability == StorageDurability.Disk && _log is null,
                    SharedLog = _log,
                }
            );
            metrics?.Observe(keyspace, () => core.Health, options.Folder);
            metrics?.ObserveChangeLogs(() => core.ChangeLogBytes);
        }
        catch
        {
            database.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Creates a consistent copy of all partitions in a new folder, with hard links where the file
    /// system supports them. The copy can be opened like any data folder.
    /// </summary>
    /// <param name="folder">Folder to create. Its parent folder must exist.</param>
    public void Checkpoint(string folder)
    {
        try
        {
            var database =
                _database
                ?? throw new InvalidOperationException("The storage engine has not been opened.");
            ObjectLinks.Checkpoint(database, _readers!, options.Folder, folder);
        }
        catch (Exception e) when (e is RocksDbException or IOException)
        {
            throw new StorageException(
                StorageError.Failed,
                $"storage: creating a checkpoint in {folder} failed: {e.Message}",
                e
            );
        }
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
    ) => Core.CommitAsync(p, commit, ct);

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

    void ILoggedEngine.UseLog(LogSource source) =>
        (_log, _kept) = (source, source.KeptFolder is { } folder ? new(folder, options) : null);

    /// <inheritdoc />
    public Task<BackupReport> BackupAsync(string folder, CancellationToken ct = default) =>
        BackupAsync(folder, [], ct);

    /// <inheritdoc />
    public Task<IntegrityReport> VerifyAsync(CancellationToken ct = default) =>
        Core.VerifyAsync(_database!.Tables.VerifyChecksums, ct);

    /// <inheritdoc />
    public Task<StoreStatistics> GetStatisticsAsync(CancellationToken ct = default) =>
        Core.GetStatisticsAsync(options.Folder, ct);

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        FolderWait?.Cancel();
        if (_reclaimer is not null)
        {
            await _reclaimer.StopAsync();
        }

        if (_core is not null)
        {
            var kept = Interlocked.Exchange(ref _kept, null);
            await (kept?.CloseAsync(_core, _database!) ?? _core.CloseAsync());
        }

        _backup?.Dispose();
    }

    /// <summary>
    /// Skips revision numbers that may belong to lost commits, so that no revision is issued twice.
    /// Without <see cref="StorageDurability.Disk"/>, an operating system crash can lose commits that
    /// other nodes and clients have already seen.
    /// </summary>
    private void SkipLostRevisions(
        RocksDatabase database,
        RocksKeyspace keyspace,
        DateTimeOffset now
    )
    {
        if (database.Mark is not { } mark)
        {
            return;
        }

        if (mark.RecordedExtent.MayLackCommits)
        {
            var batch = new RecordBatch();
            RestoreStamp.JumpAll(batch, keyspace, now);
            _ = batch.Count == 0 || keyspace.Write(batch, sync: true).IsWritten;
        }

        mark.SetUnsynced(options.Durability == StorageDurability.Process);
    }

    /// <summary>Returns null with a shared log, because the engine's folder is then only a copy.</summary>
    private FolderObjectStore? OpenObjectFolder()
    {
        if (_log is not null)
        {
            return null;
        }

        var folder = new FolderObjectStore(Path.Combine(options.Folder, FolderObjectStore.Name));
        folder.DeleteEmptyFolders();
        return folder;
    }

    private static uint HighestNumber(RocksDatabase database) =>
        BinaryPrimitives.TryReadUInt32BigEndian(database.HighestKey(), out var number) ? number : 0;

    /// <summary>Creates a backup that also contains other folders of the node.</summary>
    internal Task<BackupReport> BackupAsync(
        string folder,
        IReadOnlyList<(string Part, string Source)> beside,
        CancellationToken ct
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(folder);
        return (
            _backup
            ?? throw new InvalidOperationException("The storage engine has not been opened.")
        ).RunAsync(folder, beside, ct);
    }
}
