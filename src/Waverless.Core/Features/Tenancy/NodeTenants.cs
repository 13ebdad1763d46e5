using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Flow;
using Waverless.Kv;

namespace Waverless.Tenancy;

/// <summary>Lists and measures the tenants for <see cref="ITenants"/>.</summary>
internal sealed class NodeTenants(
    CommitPipeline commits,
    TenantQuotas? quotas,
    NodeReadiness ready,
    TimeProvider time
)
{
    /// <summary>Null if the host has no tenants, or a custom storage engine.</summary>
    public TenantQuotas? Quotas => quotas;

    public async Task<IReadOnlyList<string>> ListAsync(CancellationToken ct = default)
    {
        CallerContext.Leave();
        RequireAcross("The list of tenants");
        return
        [
            .. (await ListKeysAsync(Timeout.InfiniteTimeSpan, ct))
                .Select(PartitionKeyText.Display)
                .Order(StringComparer.Ordinal),
        ];
    }

    /// <summary>Returns all tenants in normal form, for the node's own work.</summary>
    /// <param name="timeout">Limits the function of <c>ListWith</c>.</param>
    /// <param name="ct">Cancels the operation.</param>
    public async Task<SortedSet<string>> ListKeysAsync(TimeSpan timeout, CancellationToken ct)
    {
        if (commits.Contexts is { Tenants.List: { } list, Services: { } services })
        {
            using var across = TenantScope.BeginAcross();
            await using var scope = services.CreateAsyncScope();
            using var limit = new CancellationTokenSource(timeout, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, limit.Token);
            var listed = await list(scope.ServiceProvider, either.Token)
                .OrCancelledAsync(either.Token);
            return new(listed.Select(EncodeListed), StringComparer.Ordinal);
        }

        await commits.OpenAsync(ready, app: null, ct);
        var began = commits.Lockouts.Version;
        var found = await TenantDirectory.ListAsync(commits.Engine, TenantApps(), ct);
        await SeenTenants.ListAsync(commits.Engine, TenantApps(), found, ct);

        // An import deletes the keys before it writes them.
        foreach (var import in commits.Lockouts.ImportsSince(began))
        {
            if (TenantApps().Any(app => import.Scope.Matches(app.Manifest.Name, null)))
            {
                found.Add(
                    import.Scope.Tenant
                        ?? throw new StorageException(StorageError.Unavailable, import.Reason)
                );
            }
        }

        return found;
    }

    public async Task<IReadOnlyList<TenantStorageUsage>> GetUsageAsync(
        string tenant,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        var key = Respell(TenantIds.Encode(tenant))!;
        if (Respell(AmbientTenant.Current.Key) != key)
        {
            RequireAcross($"The usage of the tenant '{tenant}'");
        }

        await commits.OpenAsync(ready, app: null, ct);
        var all = new List<TenantStorageUsage>();
        foreach (var app in TenantApps())
        {
            all.Add(
                await commits.Lockouts.ReadWholeAsync(
                    app.Manifest.Name,
                    key,
                    () => MeasureAsync(app, key, ct)
                )
            );
        }

        return all;
    }

    /// <summary>Returns whether a tenant in normal form has a key in any app.</summary>
    public ValueTask<bool> HasKeysAsync(string tenant, CancellationToken ct) =>
        TenantApps()
            .ToAsyncEnumerable()
            .SelectMany(app => ReadKeysAsync(app, tenant, ct))
            .AnyAsync(ct);

    public static void RequireAcross(string subject)
    {
        if (!AmbientTenant.Current.IsAcross)
        {
            throw new InvalidOperationException(
                $"{subject} is not available to this code. "
                    + "Use TenantScope.BeginAcross(), or a function with [AcrossTenants]."
            );
        }
    }

    public string? Respell(string? key) =>
        TenantSettings.Respell(key, commits.Contexts.Tenants?.IdType);

    private string EncodeListed(string id) =>
        TenantIds.FindError(id) is { } error
            ? throw new InvalidOperationException($"ListWith returned '{id}'. {error}")
            : Respell(PartitionKeyText.Encode(id))!;

    private IEnumerable<DeployedApp> TenantApps() =>
        commits
            .Catalog.Apps.Values.Where(app => app.Manifest.Tenancy is not null)
            .OrderBy(app => app.Manifest.Name, StringComparer.Ordinal);

    private IAsyncEnumerable<KvEntry> ReadKeysAsync(
        DeployedApp app,
        string tenant,
        CancellationToken ct
    ) =>
        TenantDirectory.ReadAsync(
            TenantLayouts.Of(app),
            tenant,
            range => commits.Engine.ScanAsync(app.Partitions.IdOfValue(tenant), range, default, ct)
        );

    /// <summary>Returns the size of the blob that a value describes. 0 for another value.</summary>
    private static async ValueTask<long> BlobBytesAsync(
        RecordReader records,
        KvEntry entry,
        CancellationToken ct
    )
    {
        if (BlobDescriptor.Decode(entry.Value.Span) is not { } blob)
        {
            return 0;
        }

        var name = BlobKeys.Headers(blob.Id.Span);
        var headers = await records.ReadRecordAsync(name, ct);
        var chunks = (blob.Length + blob.ChunkBytes - 1) / blob.ChunkBytes;
        return blob.Length + (chunks * name.Length) + ((name.Length + headers?.Length) ?? 0);
    }

    private async ValueTask<TenantStorageUsage> MeasureAsync(
        DeployedApp app,
        string tenant,
        CancellationToken ct
    )
    {
        var (keys, bytes, home) = (0L, 0L, app.Partitions.IdOfValue(tenant));
        var records = new RecordReader(commits.Engine, home);
        await foreach (var entry in ReadKeysAsync(app, tenant, ct))
        {
            keys++;
            bytes += entry.Key.Span.Length + entry.Value.Length;
            bytes += await BlobBytesAsync(records, entry, ct);
        }

        foreach (var entry in await records.ReadRangeAsync(KvRange.Prefix(PayloadKeys.Prefix), ct))
        {
            if (PayloadKeys.TenantOf(entry.Key.ToString()) == tenant)
            {
                bytes += await BlobBytesAsync(records, entry, ct);
            }
        }

        return new()
        {
            App = home.App,
            Keys = keys,
            Bytes = bytes,
            Quota = quotas?.Of(app, tenant),
        };
    }
}
