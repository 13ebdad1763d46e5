using System.Collections.Concurrent;

namespace Waverless.Apps;

/// <summary>
/// Holds the deployed version of each app. Readers use an immutable snapshot without locking.
/// Writers take a lock and replace the snapshot.
/// </summary>
internal sealed class AppCatalog
{
    private readonly Lock _writer = new();
    private readonly ConcurrentDictionary<string, LayoutGate> _gates = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, AppRemoval> _removals = new(
        StringComparer.Ordinal
    );
    private CatalogSnapshot _current = new(new Plugins());
    private volatile bool _hasRemovals;
    private int _changing;

    /// <summary>Raised with the name of an app after it was deployed or removed.</summary>
    public event Action<string>? Changed;

    /// <inheritdoc cref="CatalogSnapshot.Plugins"/>
    public Plugins Plugins => _current.Plugins;

    public CatalogSnapshot Current => Volatile.Read(ref _current);

    /// <summary>Whether <see cref="LayoutGate.IsChanging"/> is true for any app.</summary>
    public bool HasChangingLayouts => _changing > 0;

    /// <summary>Returns the gate of an app, which all its versions share.</summary>
    public LayoutGate GateOf(string app) => _gates.GetOrAdd(app, static _ => new());

    /// <summary>The last removal of each app that was ever removed.</summary>
    public IReadOnlyDictionary<string, AppRemoval> Removals => _removals;

    /// <summary>Returns whether an app is removed and still has data, which must not be used.</summary>
    public bool IsRemoved(string app) =>
        _hasRemovals
        && !Current.Apps.ContainsKey(app)
        && _gates.GetValueOrDefault(app) is { IsRemoved: true };

    /// <inheritdoc cref="LayoutGate.Generation"/>
    public long GenerationOf(string app) =>
        _hasRemovals && _gates.TryGetValue(app, out var gate)
            ? gate.Generation
            : AppGeneration.First;

    public void SetRemoval(string app, AppRemoval removal)
    {
        (_hasRemovals, _removals[app]) = (true, removal);
        GateOf(app).IsRemoved = removal.Phase is RemovalPhase.Kept or RemovalPhase.Deleting;
        GateOf(app).Generation = AppGeneration.After(removal.DeletedMicros);
    }

    public void SetChanging(LayoutGate gate, bool isChanging)
    {
        lock (_writer)
        {
            if (gate.IsChanging != isChanging)
            {
                gate.IsChanging = isChanging;
                _changing += isChanging ? 1 : -1;
            }
        }
    }

    /// <summary>
    /// Adds an app version. Returns the version that it replaced, or null if there was none.
    /// </summary>
    public DeployedApp? Switch(DeployedApp app)
    {
        lock (_writer)
        {
            var before = _current;
            before.Apps.TryGetValue(app.Manifest.Name, out var replaced);
            Publish(before.With(app), app.Manifest.Name);
            return replaced;
        }
    }

    /// <summary>
    /// Removes an app. Returns its last version, or null if the app was not deployed.
    /// </summary>
    public DeployedApp? Remove(string name)
    {
        lock (_writer)
        {
            var before = _current;
            if (before.Apps.TryGetValue(name, out var removed))
            {
                Publish(before.Without(name), name);
            }

            return removed;
        }
    }

    private void Publish(CatalogSnapshot next, string changed)
    {
        Volatile.Write(ref _current, next);
        if (next.Apps.TryGetValue(changed, out var app))
        {
            RefreshShares(app);
        }

        foreach (var user in next.UsersOf(changed))
        {
            RefreshShares(next.Apps[user]);
        }

        Changed?.Invoke(changed);
    }

    private static void RefreshShares(DeployedApp app)
    {
        foreach (var function in app.Functions.Values)
        {
            function.RefreshShares();
        }
    }
}
