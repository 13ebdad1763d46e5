using System.Buffers;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Flow;
using Waverless.History;
using Waverless.Invocations;
using Waverless.Kv.Messages;
using Waverless.Kv.Transfer;
using Waverless.Locks;
using Waverless.Serialization;

namespace Waverless.Kv;

/// <summary>Gives host code access to the keys of one app.</summary>
internal sealed partial class AppKvStore(
    string app,
    CommitPipeline commits,
    LockLeases locks,
    BlobStore blobs,
    NodeReadiness ready,
    bool readsBlobs = false
) : WorkSender, IPartitionedStore
{
    public string App => app;

    public CommitPipeline Commits => commits;

    public NodeReadiness Ready => ready;

    /// <summary>The same store, in which a read of a blob's key returns the descriptor.</summary>
    public AppKvStore WithDescriptors
    {
        get
        {
            var copy = (AppKvStore)MemberwiseClone();
            copy.ReadsBlobs = false;
            return copy;
        }
    }

    private bool ReadsBlobs { get; set; } = readsBlobs;

    string IKvStore.App => DecoratedStore.Report(this, app);

    public IKvStore OutsideTransaction() => this;

    public AppLayouts Layouts => AppLayouts.Of(commits.Catalog, app);

    public LayoutGate? ChangingGate => commits.ChangingGateOf(app);

    private bool IsClosed =>
        commits.Lockouts.WereUsed
        && app != PartitionId.MetadataApp
        && commits.Lockouts.FindRefusal(app, AmbientTenant.Current.Key) is not null;

    private bool IsOpen
    {
        get
        {
            ready.MarkUse(app);
            StoreUse.Add(app);
            return ready.IsReady
                && EarlyRead.Pending is null
                && !commits.IsRemoved(app)
                && !IsClosed
                && ChangingGate is not { IsOpen: false };
        }
    }

    public async ValueTask<AppLayouts> GetLayoutsAsync(CancellationToken ct)
    {
        if (!IsOpen)
        {
            await OpenAsync(ct);
        }

        return Layouts;
    }

    public IStorePartition Open(KeyPartitioner layout, int number, CancellationToken ct) =>
        new StorePartition(commits, app, layout, number, ct);

    public ValueTask<KvRead> GetAsync(
        KvKey key,
        IBufferWriter<byte> into,
        CancellationToken ct = default
    )
    {
        using var outside = CallerContext.Suspend();
        if (ReadsBlobs && into is not BlobContent)
        {
            var content = new BlobContent(into);
            return content.CompleteAsync(
                key,
                GetAsync(key, content, ct),
                this,
                static (store, key, ct) => store.OpenBlobReadAsync(key, ct),
                ct
            );
        }

        return IsOpen && ChangingGate is null
            ? GetNowAsync(key, into, ct)
            : GetWhenReadyAsync(key, into, ct);
    }

    public async ValueTask<IReadOnlyList<KvEntry?>> GetManyAsync(
        IReadOnlyCollection<KvKey> keys,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(keys);
        var began = commits.Metrics.Begin();
        var entries = await ReadAsync(
            async () =>
                await SnapshotReads.ReadAsync(
                    commits.Engine,
                    [.. keys.Select(key => (key, commits.OpenPartitionOf(app, key.Span), key))],
                    ct
                ),
            ct
        );
        commits.Metrics.RecordScan(app, began, new KvPage([.. entries.OfType<KvEntry>()], null));
        return ReadsBlobs
            ? await BlobContent.ResolveAsync(
                ValueTask.FromResult<IReadOnlyList<KvEntry?>>(entries),
                OpenBlobReadAsync,
                ct
            )
            : entries;
    }

    public ValueTask<KvPage> ScanAsync(
        KvRange range,
        int partition = 0,
        CancellationToken ct = default
    )
    {
        using var outside = CallerContext.Suspend();
        return WholeScan.ReadAsync(
            range,
            (Store: this, partition, ct),
            static (scan, page) => scan.Store.ScanPageAsync(page, scan.partition, scan.ct)
        );
    }

    private async ValueTask<KvPage> ScanPageAsync(
        KvRange range,
        int partition,
        CancellationToken ct
    )
    {
        return await MarkBlobs(
            ReadAsync(
                () =>
                    StorePartition.ScanAsync(
                        commits,
                        app,
                        Layouts,
                        Layouts.SelectedBy(partition),
                        range,
                        ct
                    ),
                ct
            )
        );
    }

    public ValueTask<KvScanPage> ScanAsync(KvScan scan, CancellationToken ct = default)
    {
        using var outside = CallerContext.Suspend();
        return ScanAsync(
            scan,
            range =>
                MarkBlobs(
                    StorePartition.ScanAsync(commits, app, Layouts, scan.NamedPartition, range, ct)
                ),
            tenant: null,
            ct
        );
    }

    /// <summary>Handles the continuation tokens of a scan whose pages come from a delegate.</summary>
    public async ValueTask<KvScanPage> ScanAsync(
        KvScan scan,
        Func<KvRange, ValueTask<KvPage>> read,
        string? tenant,
        CancellationToken ct
    )
    {
        CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(scan);
        ArgumentOutOfRangeException.ThrowIfLessThan(scan.Range.Limit, 1);
        await OpenAsync(ct);
        var layouts = Layouts;

        // The token of a merged scan names no partition, so it stays valid in every layout.
        var partition =
            layouts.IsSpread && scan.NamedPartition is null
                ? new PartitionId(app, -1)
                : IdOf(layouts, scan.Partition);
        var tokens = await ScanToken.CreateAsync(commits.Engine, partition, tenant, ct);
        var range = scan.Continuation is { } text
            ? tokens.Parse(scan.Range, text, commits.Limits.KeyBytesMax)
            : scan.Range;
        var page = await WholeScan.ReadAsync(
            range,
            partition.Number < 0,
            (isMerged, part) => isMerged ? ReadAsync(() => read(part), ct) : read(part)
        );
        return new KvScanPage(
            page.Entries,
            page.Next is null ? null : tokens.Create(scan.Range, page.Entries[^1].Key)
        );
    }

    public ValueTask<CommitResult> CommitAsync(KvBatch batch, CancellationToken ct = default)
    {
        using var outside = CallerContext.Suspend();
        ArgumentNullException.ThrowIfNull(batch);
        batch.SubmitBlobs();
        LossPolicy.RefuseStale.Report(batch.Loss);
        var context = app == PartitionId.MetadataApp ? default : commits.Contexts.OfHost(Scope);
        var write = SentStreams.AreIn(batch)
            ? CommitStreamAsync(batch, context, ct)
            : CommitChecked(batch, context, ct);

        // The node checks the results of its own writes to the metadata.
        return batch.IsSingle && app != PartitionId.MetadataApp
            ? write.EnsureCommittedAsync(CancellationToken.None)
            : write;
    }

    public async ValueTask<int> GetPartitionAsync(KvKey key, CancellationToken ct = default)
    {
        CallerContext.Leave();
        return (await GetLayoutsAsync(ct)).Stored.PartitionOf(key.Span);
    }

    public async ValueTask<int> GetPartitionCountAsync(CancellationToken ct = default)
    {
        CallerContext.Leave();
        return (await GetLayoutsAsync(ct)).Stored.Count;
    }

    public async ValueTask<Revision> GetRevisionAsync(
        int partition = 0,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        var layouts = await GetLayoutsAsync(ct);
        var number = OnePartition(layouts, partition, nameof(GetPartitionRevisionAsync));
        return await GetPartitionRevisionAsync(number, ct);
    }

    public async ValueTask<Revision> GetPartitionRevisionAsync(
        int partition,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        await OpenAsync(ct);
        return await commits.Engine.RevisionOfAsync(IdOf(Layouts, partition), ct);
    }

    public async ValueTask<KvBlobWriter> OpenBlobWriteAsync(
        KvKey key,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        await OpenAsync(ct);
        return blobs.OpenWrite(commits.PartitionOf(app, key.Span), key);
    }

    public async ValueTask<KvBlobReader?> OpenBlobReadAsync(
        KvKey key,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        return await ReadAsync(
            () => blobs.OpenReadAsync(commits.OpenPartitionOf(app, key.Span), key, ct),
            ct
        );
    }

    public ValueTask<KvLock> LockAsync(
        KvKey key,
        LockMode mode = LockMode.Write,
        TimeSpan? lease = null,
        CancellationToken ct = default
    )
    {
        using var outside = CallerContext.Suspend();
        if (lease is { } span)
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(span, TimeSpan.FromMilliseconds(1));
            ArgumentOutOfRangeException.ThrowIfGreaterThan(span, TimeSpan.FromHours(24));
        }

        return AcquireAsync(key, mode, lease, ct);
    }

    public async IAsyncEnumerable<KvChange> WatchPartitionAsync(
        int partition,
        Revision after = default,
        [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        await OpenAsync(ct);
        var id = IdOf(Layouts, partition);
        var began = commits.Lockouts.Version;
        await foreach (var change in commits.Engine.WatchAsync(id, after, ct).WithCancellation(ct))
        {
            if (id.Epoch > 0 && Layouts.Stored.Epoch > id.Epoch)
            {
                throw new StorageException(
                    StorageError.Compacted,
                    $"watch: app '{app}' was repartitioned. Read the keys again and start a new watch."
                );
            }

            commits.EndWatchIfImported(app, key: default, began);
            var isBlob =
                ReadsBlobs
                && BlobDescriptor.Decode(change.Value.GetValueOrDefault().Span) is not null;
            yield return isBlob ? change with { Value = null } : change;
            CallerContext.Leave();
        }
    }

    public async IAsyncEnumerable<KvChange> WatchAsync(
        Revision after = default,
        int partition = 0,
        [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        var number = OnePartition(
            await GetLayoutsAsync(ct),
            partition,
            nameof(WatchPartitionAsync)
        );
        await foreach (var change in WatchPartitionAsync(number, after, ct))
        {
            yield return change;
            CallerContext.Leave();
        }
    }

    private ValueTask OpenAsync(CancellationToken ct)
    {
        StoreUse.Add(app);
        return commits.OpenAsync(ready, app, ct);
    }

    private PartitionId IdOf(AppLayouts layouts, int number) =>
        layouts.Stored.IdOf(number) with
        {
            App = app,
        };

    private int OnePartition(AppLayouts layouts, int partition, string replacement)
    {
        var isWholeApp = partition == AppLayouts.WholeApp;
        if (
            (isWholeApp ? layouts.IsSpread : layouts.IsKeyed)
            && layouts is { Declared.Count: > 1 } or { Stored.Count: > 1 }
        )
        {
            throw new InvalidOperationException(
                $"App '{app}' has {(layouts.IsKeyed ? "partition keys" : "several partitions")}, "
                    + "and each partition has its own revisions. Call "
                    + $"{replacement} with the result of GetPartitionAsync(key), or with each number "
                    + "below GetPartitionCountAsync()."
            );
        }

        return isWholeApp ? 0 : partition;
    }

    private async ValueTask<KvLock> AcquireAsync(
        KvKey key,
        LockMode mode,
        TimeSpan? lease,
        CancellationToken ct
    )
    {
        await OpenAsync(ct);
        var name = new LockName(commits.PartitionOf(app, key.Span), new KvKey(key.Span.ToArray()));
        return await locks.AcquireAsync(name, mode, lease, ct);
    }

    private async ValueTask<CommitResult> CommitStreamAsync(
        KvBatch batch,
        WorkContext context,
        CancellationToken ct
    )
    {
        await OpenAsync(ct);
        using var streams = new SentStreams();
        await streams.ReceiveAsync(commits.Catalog, app, batch.Messages[0], ct);
        return await CommitChecked(batch, context, ct);
    }

    private ValueTask<CommitResult> CommitChecked(
        KvBatch batch,
        in WorkContext context,
        CancellationToken ct
    ) =>
        IsOpen && !commits.Catalog.Plugins.NeedCheck(app, batch, call: null)
            ? Commit(batch, context, ct)
            : CommitWhenReadyAsync(batch, context, ct);

    private ValueTask<CommitResult> Commit(
        KvBatch batch,
        in WorkContext context,
        CancellationToken ct
    )
    {
        if (CommitKeys.CheckDeclared(commits.Catalog, app, batch) is { } undeclared)
        {
            return new(undeclared);
        }

        var origin = new CommitOrigin(null, batch.Cascade, context.Named(batch.FairnessKey))
        {
            Messages = batch.Messages,
            Records = batch.Records,
            NamedKeys = batch.NamedKeys,
            IsHostBatch = !batch.IsSingle,
            IsForEvent = batch.IsForEvent,
        };
        foreach (var committer in commits.Catalog.Plugins.Of<IBatchCommitter>())
        {
            if (committer.Accepts(batch))
            {
                return committer.CommitAsync(app, batch, origin, ct);
            }
        }

        batch = batch.MarkFor(commits.Catalog, app);
        var operations = batch.Commit.Mark();
        var committing = commits.CommitAsync(app, null, batch.Commit, origin, ct);
        if (committing.IsCompleted)
        {
            batch.Commit.ResetTo(operations);
            return committing;
        }

        return ResetAfterAsync(committing, batch, operations);
    }

    private static async ValueTask<CommitResult> ResetAfterAsync(
        ValueTask<CommitResult> committing,
        KvBatch batch,
        CommitMark operations
    )
    {
        var result = await committing;
        batch.Commit.ResetTo(operations);
        return result;
    }

    public ValueTask<KvPage> MarkBlobs(ValueTask<KvPage> page) =>
        ReadsBlobs ? UnloadedBlob.MarkAsync(page) : page;

    /// <summary>Runs a read when the app is open, and again if a repartitioning has moved its keys.</summary>
    public async ValueTask<T> ReadAsync<T>(Func<ValueTask<T>> read, CancellationToken ct)
    {
        // The gate is known only when the node is ready.
        await OpenAsync(ct);
        return await ChangingGate.RepeatAsync(
            (Store: this, read, ct),
            static async state =>
            {
                await state.Store.GetLayoutsAsync(state.ct);
                return await state.read();
            }
        );
    }

    private ValueTask<KvRead> GetNowAsync(
        KvKey key,
        IBufferWriter<byte> into,
        CancellationToken ct
    ) =>
        commits.Metrics.Watch(
            app,
            commits.Metrics.Begin(),
            commits.Engine.GetAsync(commits.OpenPartitionOf(app, key.Span), key, default, into, ct)
        );

    private ValueTask<KvRead> GetWhenReadyAsync(
        KvKey key,
        IBufferWriter<byte> into,
        CancellationToken ct
    ) => ReadAsync(() => GetNowAsync(key, into, ct), ct);

    private async ValueTask<CommitResult> CommitWhenReadyAsync(
        KvBatch batch,
        WorkContext context,
        CancellationToken ct
    )
    {
        await ready.EnsureOpen().OrCancelledAsync(ct);
        if (EarlyRead.Pending is { } early && await early.WaitAsync(ct) is { } loss)
        {
            return CommitResult.Rejected(CommitRejection.Unavailable, loss);
        }

        if (ChangingGate is { } gate && await gate.WaitAsync(null, ct) is { } reason)
        {
            return CommitResult.Rejected(CommitRejection.Unavailable, reason);
        }

        foreach (var check in commits.Catalog.Plugins.Of<IBatchCheck>())
        {
            if (
                check.IsNeeded(app, batch, call: null)
                && await check.FindErrorAsync(batch, new(app, () => context.Baggage), ct)
                    is { } error
            )
            {
                return CommitResult.Rejected(CommitRejection.Malformed, error);
            }
        }

        return await Commit(batch, context, ct);
    }
}
