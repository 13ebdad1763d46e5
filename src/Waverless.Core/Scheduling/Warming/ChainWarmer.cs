using System.Collections.Frozen;
using Waverless.Apps;
using Waverless.Binary;
using Waverless.Cluster;
using Waverless.Scheduling.Characters;

namespace Waverless.Scheduling.Warming;

/// <summary>
/// Warms apps before they are called. If a function usually triggers functions of another app, that
/// app is warmed as soon as the function starts.
/// </summary>
/// <param name="catalog">The deployed apps.</param>
/// <param name="keeper">Warms apps on this node.</param>
/// <param name="time">The clock of the node.</param>
internal sealed class ChainWarmer(AppCatalog catalog, WarmKeeper keeper, TimeProvider time)
{
    private readonly long _prewarmTicks =
        time.TimestampFrequency * WarmLimits.PrewarmIntervalMs / 1000;
    private AppsByHash? _apps;
    private long _requestCount;

    /// <summary>Returns the node on which an app will run, or null if it is this node.</summary>
    public Func<DeployedApp, NodeId?> FindNode { get; set; } = static _ => null;

    /// <summary>Asks another node to warm an app.</summary>
    public Action<NodeId, string> RequestWarmup { get; set; } = static (_, _) => { };

    /// <summary>Number of times that this instance has requested the warm-up of an app.</summary>
    public long RequestCount => Volatile.Read(ref _requestCount);

    /// <summary>Called when a function starts.</summary>
    public void OnStarted(FunctionProfile profile)
    {
        foreach (var hash in profile.NextApps)
        {
            if (
                Apps().TryGetValue(hash, out var app)
                && app.Warmth.TryBeginPrewarm(time.GetTimestamp(), _prewarmTicks)
            )
            {
                Interlocked.Increment(ref _requestCount);
                if (FindNode(app) is { } node)
                {
                    RequestWarmup(node, app.Manifest.Name);
                }
                else
                {
                    keeper.Prewarm(app);
                }
            }
        }
    }

    /// <summary>Handles the request of another node to warm an app.</summary>
    public void OnWarmupRequest(string name)
    {
        if (catalog.Current.Apps.TryGetValue(name, out var app))
        {
            keeper.Prewarm(app);
        }
    }

    private FrozenDictionary<ulong, DeployedApp> Apps()
    {
        var current = catalog.Current;
        var apps = Volatile.Read(ref _apps);
        if (apps is null || !ReferenceEquals(apps.Catalog, current))
        {
            apps = new AppsByHash(
                current,
                current.Apps.Values.ToFrozenDictionary(app => FrozenHash.Of(app.Manifest.Name))
            );
            Volatile.Write(ref _apps, apps);
        }

        return apps.Apps;
    }

    private sealed record AppsByHash(
        CatalogSnapshot Catalog,
        FrozenDictionary<ulong, DeployedApp> Apps
    );
}
