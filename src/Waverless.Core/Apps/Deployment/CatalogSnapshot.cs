using System.Diagnostics.CodeAnalysis;

namespace Waverless.Apps;

/// <summary>
/// An immutable snapshot of all deployed apps. Each operation reads the current snapshot once. A
/// deployment rebuilds only the changed parts, to keep cold starts short.
/// </summary>
internal sealed class CatalogSnapshot
{
    private readonly Dictionary<string, KeyPatternIndex> _triggers;
    private readonly bool _hasKeySets;

    private CatalogSnapshot(
        ulong version,
        Dictionary<string, DeployedApp> apps,
        Dictionary<string, KeyPatternIndex> triggers
    )
    {
        Version = version;
        Apps = apps;
        _triggers = triggers;
        foreach (var app in apps.Values)
        {
            _hasKeySets |= app.KeySets.Length > 0;
        }
    }

    public static CatalogSnapshot Empty { get; } =
        new(0, new(StringComparer.Ordinal), new(StringComparer.Ordinal));

    /// <summary>Number of changes made to the catalog so far.</summary>
    public ulong Version { get; }

    /// <summary>Deployed apps by name. The dictionary must not be modified.</summary>
    public Dictionary<string, DeployedApp> Apps { get; }

    /// <summary>Finds a function by its name or by one of its former names.</summary>
    public bool TryFind(
        string app,
        string function,
        [NotNullWhen(true)] out DeployedFunction? found
    )
    {
        found = null;
        return Apps.TryGetValue(app, out var deployed) && deployed.TryFind(function, out found);
    }

    /// <summary>
    /// Returns the functions triggered by changes to the app's keys, including triggers declared by
    /// other apps.
    /// </summary>
    public KeyPatternIndex TriggersOn(string app) =>
        _triggers.TryGetValue(app, out var index) ? index : KeyPatternIndex.Empty;

    /// <summary>Returns an app if one of its functions waits for a set of keys, otherwise null.</summary>
    public DeployedApp? FindWithKeySets(string app) =>
        _hasKeySets && Apps.GetValueOrDefault(app) is { KeySets.Length: > 0 } found ? found : null;

    /// <summary>Returns a new snapshot in which an app version was added or replaced.</summary>
    public CatalogSnapshot With(DeployedApp app)
    {
        var name = app.Manifest.Name;
        var apps = new Dictionary<string, DeployedApp>(Apps, StringComparer.Ordinal)
        {
            [name] = app,
        };
        return Next(apps, name, Apps.GetValueOrDefault(name)?.Manifest, app.Manifest);
    }

    /// <summary>Returns a new snapshot without the given app.</summary>
    public CatalogSnapshot Without(string name)
    {
        var apps = new Dictionary<string, DeployedApp>(Apps, StringComparer.Ordinal);
        apps.Remove(name, out var removed);
        return Next(apps, name, removed?.Manifest, null);
    }

    /// <summary>
    /// Creates the next snapshot after one app has changed. Each app has an index of the triggers
    /// on its keys. This method rebuilds the changed app's index. If the changed app has or had
    /// triggers on the keys of other apps, their indexes are rebuilt too.
    /// </summary>
    private CatalogSnapshot Next(
        Dictionary<string, DeployedApp> apps,
        string changed,
        AppManifest? before,
        AppManifest? after
    )
    {
        var triggers = new Dictionary<string, KeyPatternIndex>(_triggers, StringComparer.Ordinal);
        Collect(apps, triggers, changed);
        CollectTargets(apps, triggers, before);
        CollectTargets(apps, triggers, after);
        return new CatalogSnapshot(Version + 1, apps, triggers);
    }

    private static void CollectTargets(
        Dictionary<string, DeployedApp> apps,
        Dictionary<string, KeyPatternIndex> triggers,
        AppManifest? app
    )
    {
        foreach (var function in app?.Functions ?? [])
        {
            foreach (var trigger in function.Triggers)
            {
                if (trigger.Pattern.App is { } other)
                {
                    Collect(apps, triggers, other);
                }
            }
        }
    }

    private static void Collect(
        Dictionary<string, DeployedApp> apps,
        Dictionary<string, KeyPatternIndex> triggers,
        string owner
    )
    {
        if (!apps.TryGetValue(owner, out var deployed))
        {
            triggers.Remove(owner);
            return;
        }

        triggers[owner] = KeyPatternIndex.Create(
            deployed.Manifest,
            apps.Values.Select(app => app.Manifest)
        );
    }
}
