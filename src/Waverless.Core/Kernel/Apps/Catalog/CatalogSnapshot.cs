using System.Diagnostics.CodeAnalysis;

namespace Waverless.Apps;

/// <summary>
/// An immutable snapshot of all deployed apps. Each operation reads the current snapshot once. A
/// deployment rebuilds only the changed parts, to keep cold starts short.
/// </summary>
internal sealed class CatalogSnapshot
{
    private readonly AppTable<KeyPatternIndex> _triggers = AppTable<KeyPatternIndex>.Empty;

    private readonly AppTable<Lazy<DeclaredKeys>> _declared = AppTable<Lazy<DeclaredKeys>>.Empty;

    // For each app, whether it is deployed or not, the apps whose manifests name its keys.
    private readonly AppTable<string[]> _users = AppTable<string[]>.Empty;
    private readonly int _keySets;
    private readonly int _scripts;

    /// <summary>Creates a snapshot without apps.</summary>
    public CatalogSnapshot(Plugins plugins) =>
        (Apps, Plugins) = (AppTable<DeployedApp>.Empty, plugins);

    /// <summary>
    /// Creates the next snapshot after one app has changed. Rebuilds the index of the triggers on that app's
    /// keys, and the indexes of the apps on whose keys it has or had triggers.
    /// </summary>
    private CatalogSnapshot(CatalogSnapshot last, string name, DeployedApp? after)
    {
        var before = last.Apps.GetValueOrDefault(name);
        (Version, Plugins) = (last.Version + 1, last.Plugins);
        Apps = after is null ? last.Apps.Without(name) : last.Apps.With(name, after);
        RenamedWorkflows = last.RenamedWorkflows - CountRenamed(before) + CountRenamed(after);
        _keySets = last._keySets - (before?.KeySets.Length ?? 0) + (after?.KeySets.Length ?? 0);
        _scripts = last._scripts - CountScripts(before) + CountScripts(after);
        (_users, _triggers) = (last._users, last._triggers);
        _declared = last._declared;
        var (named, watched) = (new HashSet<string>(), new HashSet<string> { name });
        AddOwners(before, named, watched);
        foreach (var owner in named)
        {
            var others = Array.FindAll(_users[owner], user => user != name);
            _users = others is [] ? _users.Without(owner) : _users.With(owner, others);
        }

        named.Clear();
        AddOwners(after, named, watched);
        foreach (var owner in named)
        {
            _users = _users.With(owner, [.. UsersOf(owner), name]);
        }

        foreach (var owner in watched)
        {
            var manifests = ManifestsOf(owner);
            _triggers = CreateIndex(manifests) is { Count: > 0 } index
                ? _triggers.With(owner, index)
                : _triggers.Without(owner);
            _declared = manifests is []
                ? _declared.Without(owner)
                : _declared.With(owner, DeclaredBy(manifests));
        }
    }

    /// <summary>All plugins of the node.</summary>
    public Plugins Plugins { get; }

    /// <summary>Number of changes made to the catalog so far.</summary>
    public ulong Version { get; }

    /// <summary>Number of workflow functions that have former names.</summary>
    public int RenamedWorkflows { get; }

    /// <summary>Deployed apps by name.</summary>
    public AppTable<DeployedApp> Apps { get; }

    /// <summary>The apps that declare partition keys.</summary>
    public DeployedApp[] KeyedApps => field ??= [.. Apps.Values.Where(app => app.Manifest.IsKeyed)];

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

    /// <summary>Returns the apps that can use an app's keys. .NET functions can inject any store.</summary>
    public IEnumerable<string> AppsWithAccessTo(string app, bool includesHost = false) =>
        (Apps.GetValueOrDefault(app)?.Manifest.Shares ?? [])
            .Select(share => share.App)
            .Append(app)
            .Union(
                includesHost
                    ? Apps.Where(one => one.Value.Manifest.IsManaged).Select(one => one.Key)
                    : []
            );

    /// <summary>
    /// Returns the functions triggered by changes to the app's keys, including triggers declared by
    /// other apps.
    /// </summary>
    public KeyPatternIndex TriggersOn(string app) =>
        _triggers.TryGetValue(app, out var index) ? index : KeyPatternIndex.Empty;

    /// <summary>Returns the patterns of an app's keys. Null if the app is not deployed.</summary>
    public DeclaredKeys? KeysOf(string app) => _declared.GetValueOrDefault(app)?.Value;

    /// <summary>Returns an app if one of its functions waits for a set of keys, otherwise null.</summary>
    public DeployedApp? FindWithKeySets(string app) =>
        _keySets > 0 && Apps.GetValueOrDefault(app) is { KeySets.Length: > 0 } found ? found : null;

    /// <summary>Returns an app if it is a script, otherwise null.</summary>
    public DeployedApp? FindScript(string app) =>
        _scripts > 0 && Apps.TryGetValue(app, out var found) && found.Traits.Script is not null
            ? found
            : null;

    /// <summary>Returns the other apps whose manifests name keys of an app.</summary>
    public ReadOnlySpan<string> UsersOf(string owner) => _users.GetValueOrDefault(owner);

    /// <summary>Returns a new snapshot in which an app version was added or replaced.</summary>
    public CatalogSnapshot With(DeployedApp app) => new(this, app.Manifest.Name, app);

    /// <summary>Returns a new snapshot without the given app.</summary>
    public CatalogSnapshot Without(string name) => new(this, name, null);

    /// <summary>Returns the current address of a function, which can have been renamed.</summary>
    public FunctionAddress CurrentOf(FunctionAddress address) =>
        TryFind(address.App, address.Function, out var found) ? found.Address : address;

    private static int CountScripts(DeployedApp? app) => app?.Traits.Script is null ? 0 : 1;

    private static int CountRenamed(DeployedApp? app) =>
        app?.Manifest.Functions.Count(one =>
            one is { IsWorkflow: true, FormerNames.IsEmpty: false }
        ) ?? 0;

    /// <summary>Adds the other apps whose keys an app names, and those on which it has triggers.</summary>
    private static void AddOwners(DeployedApp? app, HashSet<string> named, HashSet<string> watched)
    {
        if (app is null)
        {
            return;
        }

        foreach (var function in app.Manifest.Functions)
        {
            foreach (var grant in function.Kvs)
            {
                if (grant.Pattern.App is { } owner)
                {
                    named.Add(owner);
                }
            }

            foreach (var trigger in function.Triggers)
            {
                if (trigger.Pattern.App is { } owner)
                {
                    named.Add(owner);
                    watched.Add(owner);
                }
            }
        }

        named.Remove(app.Manifest.Name);
    }

    private static KeyPatternIndex CreateIndex(List<AppManifest> manifests) =>
        manifests is [var owner, ..]
            ? KeyPatternIndex.Create(owner, manifests)
            : KeyPatternIndex.Empty;

    private static Lazy<DeclaredKeys> DeclaredBy(List<AppManifest> manifests) =>
        new(() => new(manifests[0], manifests), LazyThreadSafetyMode.PublicationOnly);

    /// <summary>Returns an app and the apps that name its keys. Empty if the app is not deployed.</summary>
    private List<AppManifest> ManifestsOf(string owner)
    {
        if (!Apps.TryGetValue(owner, out var deployed))
        {
            return [];
        }

        List<AppManifest> manifests = [deployed.Manifest];
        foreach (var user in UsersOf(owner))
        {
            manifests.Add(Apps[user].Manifest);
        }

        return manifests;
    }
}
