using System.Collections.Concurrent;
using Waverless.Apps;
using Waverless.Kv;
using Waverless.Kv.Transfer;

namespace Waverless.Repartitioning;

/// <summary>Gives each deployed app the layout of its data, and repartitions the data if needed.</summary>
/// <param name="parts">The components of the node.</param>
/// <param name="local">The node's own store.</param>
internal sealed class Repartitioner(LayoutParts parts, IStorageEngine local) : IDataCheck
{
    private readonly bool _canMove = local.As<IRepartitionable>() is not null;
    private readonly ConcurrentDictionary<string, AppLayout> _apps = new(StringComparer.Ordinal);

    /// <summary>The apps whose data does not have the declared layout yet.</summary>
    public IEnumerable<LayoutChange> Changes =>
        _apps.Values.Select(app => app.Change).OfType<LayoutChange>();

    /// <inheritdoc/>
    public async ValueTask CheckAsync(AppManifest next)
    {
        // A node of a cluster reads the data later, and keeps the app paused if it refuses the data.
        if (parts.Peers is null || !_canMove)
        {
            var known = parts.Known.Find(next.Name);
            var store = StoreOf(next.Name, _canMove ? parts.Events.Engine : local);
            foreach (
                var check in parts
                    .Plugins.Of<IVersionCheck>()
                    .Where(one => one.IsNeeded(next, known))
            )
            {
                await check.CheckAsync(store, next, known, isDeployed: false);
            }
        }

        await (_canMove ? default : FixedLayoutOf(next.Name).CheckAsync(next));
    }

    /// <inheritdoc/>
    public ValueTask PrepareAsync(DeployedApp app)
    {
        var name = app.Manifest.Name;
        return _canMove
            ? _apps
                .GetOrAdd(name, _ => new AppLayout(parts, StoreOf(name, parts.Events.Engine), app))
                .PrepareAsync(app)
            : FixedLayoutOf(name).PrepareAsync(app);
    }

    /// <summary>Called when the version of an app, or the owner of its data, has changed.</summary>
    public void OnAppChanged(string app) => _apps.GetValueOrDefault(app)?.Wake();

    /// <summary>Stops repartitioning a removed app, and releases its last version.</summary>
    public Task RemoveAsync(string app) =>
        _apps.TryRemove(app, out var layout) ? layout.StopAsync() : Task.CompletedTask;

    private FixedLayout FixedLayoutOf(string app) =>
        new(StoreOf(app, local), parts.Known, parts.Plugins);

    private LayoutStore StoreOf(string app, IStorageEngine engine) =>
        new(app, engine, parts.Tasks, parts.Events.Stopping);
}
