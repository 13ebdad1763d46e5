using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace Waverless.Entities.Maintenance;

/// <summary>
/// The entity types that the functions of a node declare, and that host code has registered, written
/// or queried. Thread-safe.
/// </summary>
internal sealed class EntityCatalog
{
    private readonly ConcurrentDictionary<string, AppEntities> _apps = new(StringComparer.Ordinal);

    /// <summary>Starts an index build for an app. Null if the node runs no builds.</summary>
    public Action<string, EntityKind>? Builder { get; set; }

    /// <summary>Whether any type has an index.</summary>
    public bool HasIndexes { get; set; }

    public AppEntities? Find(string app) => _apps.GetValueOrDefault(app);

    public AppEntities Of(string app) =>
        _apps.GetOrAdd(app, static (name, catalog) => new AppEntities(name, catalog), this);
}

/// <summary>The entity types of one app. Thread-safe.</summary>
internal sealed class AppEntities(string app, EntityCatalog catalog)
{
    private ImmutableArray<EntityKind> _kinds = [];

    public ImmutableArray<EntityKind> Kinds => _kinds;

    public void Add(EntityKind kind)
    {
        if (!_kinds.Contains(kind))
        {
            if (kind.HasIndexes)
            {
                catalog.HasIndexes = true;
            }

            ImmutableInterlocked.Update(
                ref _kinds,
                static (kinds, added) => kinds.Contains(added) ? kinds : kinds.Add(added),
                kind
            );
        }
    }

    /// <summary>
    /// Returns the type with the highest version among those that use an index area. Null if there is
    /// none or more than one.
    /// </summary>
    public EntityKind? Find(string area)
    {
        var kinds = _kinds.Where(kind => kind.Area == area).ToList();
        var version = kinds.Max(kind => (int?)kind.Version);
        return kinds.FindAll(kind => kind.Version == version) is [var only] ? only : null;
    }

    /// <summary>Starts to build the indexes of a type in the background.</summary>
    public void RequestBuild(EntityKind kind)
    {
        // Two types with the same keys would discard each other's indexes again and again.
        if (Find(kind.Area) == kind)
        {
            catalog.Builder?.Invoke(app, kind);
        }
    }
}
