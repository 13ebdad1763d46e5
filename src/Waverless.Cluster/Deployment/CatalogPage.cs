using System.Collections.Concurrent;
using Waverless.Cluster.Messages.Wire;
using Waverless.Concurrency;

namespace Waverless.Cluster.Deployment;

/// <summary>
/// Groups the downloads and acknowledgements of several apps while a node reads the whole catalog, so that
/// the node does not wait for three round trips for each app.
/// </summary>
internal sealed class CatalogPage
{
    public const int AppsMax = 64;

    /// <summary>Larger packages are downloaded one at a time, which limits the memory of a page.</summary>
    private const int PrefetchBytesMax = 128 * 1024;

    private readonly ConcurrentDictionary<string, byte[]?> _packages = new(StringComparer.Ordinal);

    /// <summary>Records whose active version runs on this node, but is not acknowledged yet.</summary>
    public List<AppRecord> Activated { get; } = [];

    /// <summary>Downloads the small active versions that this node lacks.</summary>
    /// <exception cref="Kv.StorageException">The metadata cannot be reached.</exception>
    public ValueTask PrefetchAsync(
        AppRecord[] records,
        CatalogStore catalog,
        IPackageDepot depot,
        CancellationToken ct
    ) =>
        Concurrently.ForEachAsync(
            records.Where(record =>
                record.Active is not ("" or CatalogKeys.HostVersion)
                && record.Active != depot.ActiveHash(record.App)
            ),
            async record =>
                _packages[record.Active] = await catalog.FetchAsync(
                    record.Active,
                    PrefetchBytesMax,
                    ct
                )
        );

    /// <summary>Returns a package. Null if it was not prefetched.</summary>
    public byte[]? Find(string hash) => _packages.GetValueOrDefault(hash);
}
