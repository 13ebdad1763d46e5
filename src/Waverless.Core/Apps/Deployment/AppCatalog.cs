namespace Waverless.Apps;

/// <summary>
/// Holds the deployed version of each app. Readers use an immutable snapshot without locking.
/// Writers take a lock and replace the snapshot.
/// </summary>
internal sealed class AppCatalog
{
    private readonly Lock _writer = new();
    private CatalogSnapshot _current = CatalogSnapshot.Empty;

    /// <summary>Raised after an app was deployed or removed.</summary>
    public event Action? Changed;

    public CatalogSnapshot Current => Volatile.Read(ref _current);

    /// <summary>
    /// Adds an app version. Returns the version that it replaced, or null if there was none.
    /// </summary>
    public DeployedApp? Switch(DeployedApp app)
    {
        lock (_writer)
        {
            var before = _current;
            before.Apps.TryGetValue(app.Manifest.Name, out var replaced);
            Publish(before.With(app));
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
                Publish(before.Without(name));
            }

            return removed;
        }
    }

    private void Publish(CatalogSnapshot next)
    {
        Volatile.Write(ref _current, next);
        foreach (var app in next.Apps.Values)
        {
            foreach (var function in app.Functions.Values)
            {
                function.RefreshShares();
            }
        }

        Changed?.Invoke();
    }
}
