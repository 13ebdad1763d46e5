using System.Buffers;
using System.Data.Common;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Entities;
using Waverless.Entities.Maintenance;
using Waverless.Entities.Storing;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Sql;
using Waverless.Tenancy;

namespace Waverless.Runtime;

/// <summary>The injected <see cref="IKvStore"/>.</summary>
internal sealed class JoinedStore(Func<AppKvStore> store, INodeSource node, IWorkOutbox? outbox)
    : JoinedService(node, outbox),
        IIndexingStore
{
    public string App => store().App;

    string IKvStore.App => DecoratedStore.Report(this, App);

    public AppEntities? Entities => store().Entities;

    public AppLayouts Layouts => Visible.Layouts;

    public LayoutGate? ChangingGate => store().ChangingGate;

    public TenantView? Tenant => Visible.Tenant;

    private IIndexingStore Visible => TenantStore.Over(store());

    public IEntitySource? JoinedEntities =>
        Own is not null && Joins(out var run) ? new FunctionEntityStore(run!) : null;

    /// <summary>The joined run, if it belongs to the store's app. Other apps are read as they are.</summary>
    private FunctionContext? Own => Reader is { } run && run.Address.App == App ? run : null;

    public IKvStore OutsideTransaction() => (IKvStore)With(null);

    public ValueTask<IReadOnlyList<IKvStore>> SplitAsync(
        KeyPattern entities,
        CancellationToken ct
    ) => Visible.SplitAsync(entities, ct);

    public IKvStore InTransaction(DbTransaction transaction) => (IKvStore)Within(transaction);

    public ValueTask<AppLayouts> GetLayoutsAsync(CancellationToken ct) =>
        JoinedEntities?.GetLayoutsAsync() ?? Visible.GetLayoutsAsync(ct);

    public IStorePartition Open(KeyPartitioner layout, int number, CancellationToken ct) =>
        JoinedEntities is { } joined
            ? new RunPartition(joined.Open(layout, number))
            : Visible.Open(layout, number, ct);

    public ValueTask<KvRead> GetAsync(
        KvKey key,
        IBufferWriter<byte> into,
        CancellationToken ct = default
    ) => Own?.GetAsync(key, into) ?? Visible.GetAsync(key, into, ct);

    public ValueTask<IReadOnlyList<KvEntry?>> GetManyAsync(
        IReadOnlyCollection<KvKey> keys,
        CancellationToken ct = default
    ) => Own?.GetManyAsync(keys) ?? Visible.GetManyAsync(keys, ct);

    public ValueTask<KvPage> ScanAsync(
        KvRange range,
        int partition = 0,
        CancellationToken ct = default
    ) =>
        Own is { } run
            ? WholeScan.ReadAsync(
                range,
                (Store: this, run, Partition: store().Layouts.SelectedBy(partition)),
                static (scan, page) => scan.Store.ScanAsync(scan.run, page, scan.Partition)
            )
            : Visible.ScanAsync(range, partition, ct);

    public ValueTask<KvScanPage> ScanAsync(KvScan scan, CancellationToken ct = default) =>
        Own is { } run
            ? store()
                .ScanAsync(
                    scan,
                    range => ScanAsync(run, range, scan.NamedPartition),
                    Tenant?.Caller.Key,
                    ct
                )
            : Visible.ScanAsync(scan, ct);

    public ValueTask<KvBlobReader?> OpenBlobReadAsync(KvKey key, CancellationToken ct = default) =>
        Own?.OpenBlobReadAsync(key) ?? Visible.OpenBlobReadAsync(key, ct);

    public ValueTask<KvBlobWriter> OpenBlobWriteAsync(KvKey key, CancellationToken ct = default) =>
        Joins(out var run, isSend: false)
            ? Writer(run).OpenBlobWriteAsync(key)
            : Visible.OpenBlobWriteAsync(key, ct);

    public ValueTask<CommitResult> CommitAsync(KvBatch batch, CancellationToken ct = default) =>
        Joins(out var run, isSend: batch is { Messages.Count: > 0 }) ? JoinAsync(run, batch, ct)
        : Outbox is { HasSends: true } ? CommitAfterOutboxAsync(batch, ct)
        : TenantStore.Over(InScope(store())).CommitAsync(batch, ct);

    public ValueTask<CommitResult> EraseAsync(KvKey key, CancellationToken ct = default)
    {
        RefuseIfJoined("erase a key");
        return TenantStore.Over(InScope(store())).EraseAsync(key, ct);
    }

    public ValueTask<KvLock> LockAsync(
        KvKey key,
        LockMode mode = LockMode.Write,
        TimeSpan? lease = null,
        CancellationToken ct = default
    ) =>
        Own is not { } run ? Visible.LockAsync(key, mode, lease, ct)
        : lease is null ? LockAsync(run, key, mode, ct)
        : throw Refusal(run, "take a lock with a lease");

    public ValueTask<Revision> GetRevisionAsync(
        int partition = 0,
        CancellationToken ct = default
    ) => Watched().GetRevisionAsync(partition, ct);

    public ValueTask<Revision> GetPartitionRevisionAsync(
        int partition,
        CancellationToken ct = default
    ) => Watched().GetPartitionRevisionAsync(partition, ct);

    public IAsyncEnumerable<KvChange> WatchAsync(
        Revision after = default,
        int partition = 0,
        CancellationToken ct = default
    ) => Watched().WatchAsync(after, partition, ct);

    public IAsyncEnumerable<KvChange> WatchPartitionAsync(
        int partition,
        Revision after = default,
        CancellationToken ct = default
    ) => Watched().WatchPartitionAsync(partition, after, ct);

    public ValueTask<int> GetPartitionAsync(KvKey key, CancellationToken ct = default) =>
        Visible.GetPartitionAsync(key, ct);

    public ValueTask<int> GetPartitionCountAsync(CancellationToken ct = default) =>
        store().GetPartitionCountAsync(ct);

    private static async ValueTask<KvLock> LockAsync(
        FunctionContext run,
        KvKey key,
        LockMode mode,
        CancellationToken ct
    )
    {
        var taken = await run.AcquireLockAsync(key, mode, ct);
        var holder = RunOf(run).Locks?.Find(taken.Id) ?? throw RunOf(run).LockLost();
        var held = new KvLock(
            new(TenantKeys.Local(holder.Name.Key.Utf8, run.Call.PartitionKey)),
            mode,
            taken.Token,
            holder.Record,
            Release
        );
        holder.OnLost += held.MarkLost;
        return held;

        ValueTask Release()
        {
            taken.Dispose();
            return default;
        }
    }

    // The run's snapshot would not contain the changes that a watch reports.
    private IIndexingStore Watched() =>
        Own is { } run ? throw Refusal(run, "watch changes or read revisions") : Visible;

    private FunctionContext Writer(FunctionContext? run) =>
        run?.Address.App == App
            ? run
            : throw Refusal(run, $"change the keys or timers of the app '{App}'");

    private ValueTask<KvPage> ScanAsync(FunctionContext run, KvRange range, int? partition)
    {
        if (partition is null && store().Layouts.IsKeyed)
        {
            return run.ScanAsync(range);
        }

        if (Tenant is not null)
        {
            throw Refusal(run, "scan one partition of an app with tenants");
        }

        var layout = Layouts.Stored;
        ValueTask<KvPage> ScanOneAsync(int number, KvRange part) =>
            new FunctionEntityStore(run) { IsOfEntities = range.IsOfEntities }
                .Open(layout, number)
                .ScanAsync(part);
        return store()
            .MarkBlobs(
                partition is null && Layouts.IsSpread
                    ? MergedScan.ReadPageAsync(
                        layout,
                        layout.PartitionsOf(range.From.Span, range.To.Span),
                        range,
                        Commits.Limits,
                        ScanOneAsync
                    )
                    : ScanOneAsync(partition ?? 0, range)
            );
    }

    private async ValueTask<CommitResult> CommitAfterOutboxAsync(
        KvBatch batch,
        CancellationToken ct
    )
    {
        CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(batch);
        await FollowOutboxAsync(App, batch.Messages, ct);
        return await TenantStore.Over(InScope(store())).CommitAsync(batch, ct);
    }

    private async ValueTask<CommitResult> JoinAsync(
        FunctionContext? run,
        KvBatch batch,
        CancellationToken ct
    )
    {
        CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(batch);
        ct.ThrowIfCancellationRequested();
        if (batch.IdempotencyKey is not null)
        {
            throw Refusal(run, "commit a batch with an idempotency key");
        }

        if (run?.Address.App == App || batch.Count > batch.Messages.Count)
        {
            return await Writer(run).CommitAsync(batch);
        }

        await SendAsync(run, App, batch, ct);
        return CommitResult.Committed(default);
    }

    private sealed class RunPartition(IEntityStore partition) : IStorePartition
    {
        public ValueTask<KvEntry?> GetAsync(KvKey key) => partition.GetAsync(key);

        public ValueTask<KvPage> ScanAsync(KvRange range) => partition.ScanAsync(range);

        public ValueTask<CommitResult> CommitQuietlyAsync(KvBatch batch) =>
            partition.CommitQuietlyAsync(batch);
    }
}
