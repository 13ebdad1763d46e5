using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Repartitioning;

namespace Waverless.Tenancy;

/// <summary>Stores a record for each tenant whose work has succeeded in an app. Thread-safe.</summary>
/// <remarks>A tenant whose data are rows has no key by which it could be found without ListWith.</remarks>
internal sealed class SeenTenants(CommitPipeline commits, BackgroundTasks tasks)
    : RecordKind(KeyPrefix, RecordExport.Unordered, null),
        IMovableKind,
        IRunInterceptor
{
    private const string KeyPrefix = RelocationMarks.PlacedPrefix + "tenant/";

    /// <summary>Maximum number of tenants per app that the node remembers as recorded.</summary>
    private const int RememberedMax = 100_000;

    // The values are versions of the lockouts, because an erasure or an import deletes the record.
    private readonly ConditionalWeakTable<DeployedApp, Remembered> _remembered = [];

    private volatile FirstApp? _first;

    /// <summary>Adds the recorded tenants of apps, in normal form.</summary>
    /// <exception cref="StorageException">A partition cannot be read.</exception>
    public static async Task ListAsync(
        IStorageEngine engine,
        IEnumerable<DeployedApp> apps,
        SortedSet<string> into,
        CancellationToken ct
    ) =>
        await Concurrently.ForEachAsync(
            from app in apps
            let layout = app.Partitions
            from number in Enumerable.Range(0, layout.Count)
            select layout.IdOf(number),
            async partition =>
            {
                var found = await new RecordReader(engine, partition).ReadRangeAsync(
                    KvRange.Prefix(KeyPrefix),
                    ct
                );
                lock (into)
                {
                    into.UnionWith(found.Select(entry => TenantOf(entry.Key)));
                }
            }
        );

    private bool IsListed => commits.Contexts.Tenants?.List is not null;

    public bool AppliesTo(DeployedFunction function) => function.NeedsTenant() && !IsListed;

    public ValueTask<InvocationResult> InvokeAsync(RunChain rest, CancellationToken ct) =>
        rest.Run.Call is { IsDryRun: false, Tenant: { } tenant }
        && FindNew(rest.Run.Function.App, tenant) is { } unrecorded
            ? InvokeAndAddAsync(rest, unrecorded, ct)
            : rest.InvokeAsync(ct);

    /// <summary>Returns a tenant whose work belongs to no app. Null if it needs no record.</summary>
    /// <remarks>The first app with tenants gets the record.</remarks>
    public NewTenant? FindNew(string tenant) =>
        !IsListed && FindFirstApp() is { } app ? FindNew(app, tenant) : null;

    /// <summary>Begins the commit of a record, and does not wait for the result.</summary>
    public void Add(NewTenant unrecorded)
    {
        var (app, tenant, version) = unrecorded;
        var remembered = _remembered.GetOrCreateValue(app);
        if (remembered.Count >= RememberedMax)
        {
            remembered.Clear();
        }

        var commit = new Commit();
        var key = Encoding.UTF8.GetBytes(KeyPrefix + tenant);
        commit.RequireAbsent(key, KeyArea.System);
        commit.Put(key, default, KeyArea.System);
        if (commits.Lockouts.Guard(commit, app.Manifest.Name, null, tenant, version) is null)
        {
            remembered[tenant] = version;
            AwaitInBackground(StoreAsync(app, tenant, commit));
        }
    }

    public override RecordClaim ClaimOf(RecordOwner owner, KvEntry record) =>
        owner.Is(TenantOf(record.Key));

    public ValueTask<IEnumerable<Relocation>> PlaceAsync(
        RecordPlacement placement,
        KvKey key,
        KvEntry? entry
    )
    {
        var partition = placement.Next.IsKeyed ? placement.Next.PartitionOfValue(TenantOf(key)) : 0;
        return new([placement.To(partition, key, entry)]);
    }

    private static string TenantOf(KvKey key) => key.ToString()[KeyPrefix.Length..];

    private DeployedApp? FindFirstApp()
    {
        var catalog = commits.Catalog;
        var first = _first;
        if (first is null || !ReferenceEquals(first.Catalog, catalog))
        {
            var app = catalog
                .Apps.Values.Where(one => one.Manifest is { HasTenants: true, Confinement: null })
                .MinBy(one => one.Manifest.Name, StringComparer.Ordinal);
            _first = first = new(catalog, app);
        }

        return first.App;
    }

    private NewTenant? FindNew(DeployedApp app, string tenant)
    {
        var version = commits.Lockouts.Version;
        return
            _remembered.GetOrCreateValue(app).TryGetValue(tenant, out var known) && known == version
            ? null
            : new NewTenant(app, tenant, version);
    }

    // A request can name any tenant, so only the code's response shows that the tenant exists.
    private async ValueTask<InvocationResult> InvokeAndAddAsync(
        RunChain rest,
        NewTenant unrecorded,
        CancellationToken ct
    )
    {
        var result = await rest.InvokeAsync(ct);
        if (result is { IsCompleted: true, HttpStatus: < 400 })
        {
            Add(unrecorded);
        }

        return result;
    }

    private void AwaitInBackground(Task storing) => tasks.Start(() => storing);

    private async Task StoreAsync(DeployedApp app, string tenant, Commit commit)
    {
        var status = CommitStatus.Unknown;
        try
        {
            var home = app.Partitions.IdOfValue(tenant);
            status = (
                await commits.CommitQuietlyAsync(home, commit, CancellationToken.None)
            ).Status;
        }
        catch (StorageException)
        {
            // The store reports its own failures.
        }

        if (status is not (CommitStatus.Committed or CommitStatus.ConditionFailed))
        {
            // The tenant's next work tries again.
            _remembered.GetOrCreateValue(app).TryRemove(tenant, out _);
        }
    }

    private sealed record FirstApp(CatalogSnapshot Catalog, DeployedApp? App);

    private sealed class Remembered() : ConcurrentDictionary<string, long>(StringComparer.Ordinal);
}

/// <summary>A tenant that may lack a record, with the version of the lockouts before its work.</summary>
internal readonly record struct NewTenant(DeployedApp App, string Id, long Version);
