using Waverless.Concurrency;
using Waverless.Entities.Maintenance;
using Waverless.Entities.Storing;
using Waverless.Flow;
using Waverless.Kv;

namespace Waverless.Tenancy;

internal sealed partial class TenantStore : IIndexingStore
{
    public AppEntities? Entities => stored.Entities;

    /// <summary>Returns the store itself if its app has no tenants.</summary>
    public static IIndexingStore Over(AppKvStore stored, AmbientTenant? selected = null) =>
        stored.Commits.Contexts.Tenants?.Excluded.Contains(stored.App) == false
        && stored.App != PartitionId.MetadataApp
            ? new TenantStore(stored, selected)
            : stored;

    public async ValueTask<CommitResult> EraseAsync(KvKey key, CancellationToken ct = default)
    {
        CallerContext.Leave();
        return await stored.EraseAsync(
            (await OpenAsync(ct)).ToStored(key, isWrite: selected is null),
            ct
        );
    }
}
