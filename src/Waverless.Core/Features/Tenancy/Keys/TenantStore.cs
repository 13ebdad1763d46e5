using System.Buffers;
using System.Runtime.CompilerServices;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Flow;
using Waverless.Kv;

namespace Waverless.Tenancy;

/// <summary>Gives host code access to the keys that its tenant has in one app.</summary>
/// <param name="stored">The stored keys of the app.</param>
/// <param name="selected">The tenant that the node has selected. Null for that of the calling code.</param>
internal sealed partial class TenantStore(AppKvStore stored, AmbientTenant? selected)
    : IPartitionedStore
{
    public static AmbientTenant Across => new(null, TenantAccess.Across);

    public string App => DecoratedStore.Report(this, stored.App);

    public AppLayouts Layouts => Tenant.VisibleLayouts;

    public LayoutGate? ChangingGate => stored.ChangingGate;

    public TenantView Tenant =>
        TenantView.Of(
            Commits.Contexts.Tenants!,
            Commits.Catalog,
            stored.App,
            selected ?? AmbientTenant.As(Commits.Contexts.Tenants!.IdType)
        )!
            is var view
        && selected is null
            ? view
            : view with
            {
                AcceptsStored = true,
            };

    private CommitPipeline Commits => stored.Commits;

    public IKvStore OutsideTransaction() => this;

    public async ValueTask<AppLayouts> GetLayoutsAsync(CancellationToken ct) =>
        (await OpenAsync(ct)).VisibleLayouts;

    public IStorePartition Open(KeyPartitioner layout, int number, CancellationToken ct) =>
        Tenant is not { Caller.IsAcross: false } view
            ? new StorePartition(Commits, stored.App, layout, number, ct) { RefusesImports = true }
        : number == 0 ? new Partition(this, view, ct)
        : throw new ArgumentException(
            $"App '{stored.App}' has tenants. Omit 'partition'.",
            nameof(number)
        );

    public async ValueTask<IReadOnlyList<IKvStore>> SplitAsync(
        KeyPattern entities,
        CancellationToken ct
    )
    {
        var view = await OpenAsync(ct);
        if (view.Classes.Of(entities) != KeyClass.Private)
        {
            return [stored];
        }

        if (view.Caller.Key is not null)
        {
            return [this];
        }

        var stores = new List<IKvStore>();
        foreach (var number in view.Layouts.Stored.AllPartitions())
        {
            var tenants = await TenantDirectory.ListAsync(
                [PartitionRule.OfTenants],
                stored.Open(view.Layouts.Stored, number, ct).ScanAsync
            );
            stores.AddRange(
                tenants.Select(tenant => new TenantStore(stored, new AmbientTenant(tenant)))
            );
        }

        return stores;
    }

    public async ValueTask<KvRead> GetAsync(
        KvKey key,
        IBufferWriter<byte> into,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        return await stored.GetAsync((await OpenAsync(ct)).ToStored(key), into, ct);
    }

    public async ValueTask<IReadOnlyList<KvEntry?>> GetManyAsync(
        IReadOnlyCollection<KvKey> keys,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        var view = await OpenAsync(ct);
        return await SnapshotReads.ReadMappedAsync(
            keys,
            key => view.ToStored(key),
            all => stored.GetManyAsync(all, ct)
        );
    }

    public async ValueTask<KvPage> ScanAsync(
        KvRange range,
        int partition = 0,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        var view = await OpenAsync(ct);
        TenantScan.DemandStored(view, range);
        return view.Caller.IsAcross
            ? await stored.ScanAsync(range, partition, ct)
            : await WholeScan.ReadAsync(range, partition, ReadPageAsync);

        ValueTask<KvPage> ReadPageAsync(int number, KvRange page) =>
            stored.MarkBlobs(
                stored.ReadAsync(
                    () =>
                        Scan(Tenant, view.Layouts.SelectedBy(number), isOfEntities: false, ct)
                            .ReadAsync(page),
                    ct
                )
            );
    }

    public async ValueTask<KvScanPage> ScanAsync(KvScan scan, CancellationToken ct = default)
    {
        CallerContext.Leave();
        var view = await OpenAsync(ct);
        ArgumentNullException.ThrowIfNull(scan);
        TenantScan.DemandStored(view, scan.Range);
        return view.Caller.IsAcross
            ? await stored.ScanAsync(scan, ct)
            : await stored.ScanAsync(
                scan,
                range =>
                    stored.MarkBlobs(
                        Scan(Tenant, scan.NamedPartition, isOfEntities: false, ct).ReadAsync(range)
                    ),
                view.Caller.Key,
                ct
            );
    }

    public ValueTask<CommitResult> CommitAsync(KvBatch batch, CancellationToken ct = default)
    {
        try
        {
            // A single message has no key to translate.
            return batch is { IsSingle: true, Commit.OperationCount: 0 } && stored.Ready.IsReady
                ? stored.CommitAsync(batch, ct)
                : CommitKeysAsync(batch, ct);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return ValueTask.FromException<CommitResult>(failure);
        }
    }

    private async ValueTask<CommitResult> CommitKeysAsync(KvBatch batch, CancellationToken ct)
    {
        CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(batch);
        if (!stored.Ready.IsReady)
        {
            await stored.Ready.EnsureOpen().OrCancelledAsync(ct);
        }

        var view = Tenant;
        if (!view.Caller.IsAcross)
        {
            return await stored.CommitAsync(
                batch.WithKeys(
                    (view, batch.MaintainsIndexes),
                    static (key, by) => by.view.ToStored(key, isWrite: true, by.MaintainsIndexes)
                ),
                ct
            );
        }

        // The management API, which selects its view, reports rejections. It can delete any key.
        return FindUnreachable(view, batch, allowsDeletes: selected is not null) is not { } error
                ? await stored.CommitAsync(batch, ct)
            : selected is null ? throw view.Refusal(error)
            : CommitResult.Rejected(CommitRejection.Malformed, error);
    }

    public async ValueTask<KvBlobWriter> OpenBlobWriteAsync(
        KvKey key,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        var name = (await OpenAsync(ct)).ToStored(key, isWrite: selected is null);
        return (await stored.OpenBlobWriteAsync(name, ct)).Named(key);
    }

    public async ValueTask<KvBlobReader?> OpenBlobReadAsync(
        KvKey key,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        return await stored.OpenBlobReadAsync((await OpenAsync(ct)).ToStored(key), ct);
    }

    public async ValueTask<KvLock> LockAsync(
        KvKey key,
        LockMode mode = LockMode.Write,
        TimeSpan? lease = null,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        var view = await OpenAsync(ct);
        var held = await stored.LockAsync(
            view.ToStored(key, mode == LockMode.Write),
            mode,
            lease,
            ct
        );
        held.Key = new(key.Span.ToArray());
        return held;
    }

    public async ValueTask<int> GetPartitionAsync(KvKey key, CancellationToken ct = default)
    {
        CallerContext.Leave();
        return await stored.GetPartitionAsync((await OpenAsync(ct)).ToStored(key), ct);
    }

    public ValueTask<int> GetPartitionCountAsync(CancellationToken ct = default) =>
        stored.GetPartitionCountAsync(ct);

    public ValueTask<Revision> GetPartitionRevisionAsync(
        int partition,
        CancellationToken ct = default
    ) => stored.GetPartitionRevisionAsync(partition, ct);

    public async ValueTask<Revision> GetRevisionAsync(
        int partition = 0,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        return OnlyPartitionOf(await OpenAsync(ct), partition) is { } own
            ? await stored.GetPartitionRevisionAsync(own, ct)
            : await stored.GetRevisionAsync(partition, ct);
    }

    // A watch keeps the tenant of this call, because it can be enumerated in another scope.
    public IAsyncEnumerable<KvChange> WatchAsync(
        Revision after = default,
        int partition = 0,
        CancellationToken ct = default
    ) => new TenantStore(stored, Tenant.Caller).WatchAsync(after, partition, isNamed: false, ct);

    public IAsyncEnumerable<KvChange> WatchPartitionAsync(
        int partition,
        Revision after = default,
        CancellationToken ct = default
    ) => new TenantStore(stored, Tenant.Caller).WatchAsync(after, partition, isNamed: true, ct);

    /// <summary>Returns the partition of all keys that a tenant sees. Null if there can be several.</summary>
    private static int? OnlyPartitionOf(TenantView view, int asked) =>
        asked is 0 or AppLayouts.WholeApp
        && view is { Caller.Key: not null, Classes.Shared.IsEmpty: true }
            ? view.PartitionOf(KeyClass.Private).Number
            : null;

    private static string? FindUnreachable(TenantView view, KvBatch batch, bool allowsDeletes)
    {
        for (var reader = batch.Commit.Read(); reader.TryRead(out var operation); )
        {
            if (
                operation.ChangesData
                && (operation.Tag.IsPut() || !allowsDeletes)
                && !view.Classes.IsReachable(operation.Key)
            )
            {
                return view.Unreachable(operation.Key);
            }
        }

        return null;
    }

    private async IAsyncEnumerable<KvChange> WatchAsync(
        Revision after,
        int partition,
        bool isNamed,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        CallerContext.Leave();
        var began = Commits.Lockouts.Version;
        var view = await OpenAsync(ct);
        var changes =
            view.Caller is { Key: null, IsAcross: false }
                ? throw view.Refusal(
                    $"A watch of app '{view.App}' needs a tenant. Call TenantScope.Begin or BeginAcross."
                )
            : (isNamed ? partition : OnlyPartitionOf(view, partition)) is { } number
                ? stored.WatchPartitionAsync(number, after, ct)
            : stored.WatchAsync(after, partition, ct);
        await foreach (var change in changes)
        {
            if (Tenant.ToLocal(change.Key) is { } key)
            {
                Commits.EndWatchIfImported(view.App, change.Key, began);
                yield return change with
                {
                    Key = key,
                };
                CallerContext.Leave();
            }
        }
    }

    private async ValueTask<TenantView> OpenAsync(CancellationToken ct)
    {
        await stored.GetLayoutsAsync(ct);
        return Tenant;
    }

    private StorePartition Open(TenantView view, KeyClass kind, CancellationToken ct) =>
        new(Commits, view.App, view.Layouts.Stored, view.PartitionOf(kind).Number, ct);

    private TenantScan Scan(
        TenantView view,
        int? partition,
        bool isOfEntities,
        CancellationToken ct
    ) =>
        new(
            view,
            Commits.Limits,
            (kind, range) =>
                partition is null || partition == view.PartitionOf(kind).Number
                    ? Open(view, kind, ct).ScanStoredAsync(range)
                    : new(new KvPage([], null))
        )
        {
            IsOfEntities = isOfEntities,
        };

    private sealed class Partition(TenantStore store, TenantView view, CancellationToken ct)
        : IStorePartition
    {
        public async ValueTask<KvEntry?> GetAsync(KvKey key) =>
            await store.Open(view, view.Classes.Of(key.Span), ct).GetAsync(view.ToStored(key))
                is { } entry
                ? entry with
                {
                    Key = key,
                }
                : null;

        public ValueTask<KvPage> ScanAsync(KvRange range) =>
            store.Scan(view, null, isOfEntities: true, ct).ReadAsync(range);

        public ValueTask<CommitResult> CommitQuietlyAsync(KvBatch batch) =>
            store
                .Open(view, KeyClass.Private, ct)
                .CommitQuietlyAsync(
                    batch.WithKeys(view, static (key, by) => by.ToStored(key, isWrite: true))
                );
    }
}
