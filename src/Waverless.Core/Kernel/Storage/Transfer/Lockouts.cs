using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text;
using Waverless.Apps;

namespace Waverless.Kv.Transfer;

/// <summary>The reason of a lockout. The values are stored.</summary>
internal enum LockoutKind : byte
{
    /// <summary>An import checks that its target is empty. No data has changed.</summary>
    Check = 0,
    Import = 1,
    Erasure = 2,
}

/// <summary>A scope whose calls, reads and commits are refused, and whose events wait.</summary>
/// <param name="Scope">The data that changes.</param>
/// <param name="Kind">The operation.</param>
/// <param name="Version">The <see cref="Lockouts.Version"/> that began with the lockout.</param>
internal sealed record Lockout(DataScope Scope, LockoutKind Kind, long Version)
{
    public string Reason =>
        $"The {Scope} is closed until its {(Kind == LockoutKind.Erasure ? "erasure" : "import")} has ended. "
        + "If that call was interrupted, repeat the call.";

    /// <summary>Creates a commit that passes this lockout, but no later one.</summary>
    public Commit NewCommit()
    {
        var commit = new Commit();
        commit.RequireOpen(Scope.FenceKey, Version);
        return commit;
    }
}

/// <summary>The node's copy of the lockouts, which are stored with the flow rules. Thread-safe.</summary>
/// <remarks>
/// A commit names its tenants and the version with which its run began. The store compares that version
/// with the partition's fences, so a late run or an outdated node cannot write.
/// </remarks>
internal sealed class Lockouts
{
    public const string Overtaken =
        "The data was closed for an import or an erasure after this work began. Try again.";

    // The last lockout of each scope since the node's start. Null before the first.
    private volatile ConcurrentDictionary<DataScope, Lockout>? _last;
    private volatile Lockout[] _active = [];

    // The last import of each scope with the version that ended it, latest end first.
    private volatile (Lockout Lockout, long Ended)[] _imports = [];

    /// <summary>Raised with a lockout and whether it has begun or ended. Handlers must not block.</summary>
    public event Action<Lockout, bool>? Changed;

    /// <summary>Increases whenever a lockout begins or ends.</summary>
    public long Version
    {
        get => Volatile.Read(ref field);
        private set => Volatile.Write(ref field, value);
    }

    public IReadOnlyList<Lockout> Active => _active;

    /// <summary>Whether any scope has been closed since the node's start.</summary>
    public bool WereUsed => _last is not null;

    /// <summary>Replaces the lockouts. Calls must not overlap.</summary>
    public void Replace(ImmutableArray<Lockout> lockouts, long version)
    {
        var before = _active;
        foreach (var lockout in lockouts)
        {
            (_last ??= [])[lockout.Scope.Closed] = lockout;
        }

        _imports =
        [
            .. lockouts
                .Where(one => one.Kind == LockoutKind.Import)
                .Select(one => (Lockout: one, Ended: long.MaxValue))
                .Concat(_imports.Select(one => one with { Ended = Math.Min(one.Ended, version) }))
                .DistinctBy(one => one.Lockout.Scope),
        ];

        // Work reads the version first, so work with the new version also finds the new lockouts.
        (_active, Version) = ([.. lockouts], version);
        before.Except(lockouts).ToList().ForEach(ended => Changed?.Invoke(ended, false));
        lockouts.Except(before).ToList().ForEach(begun => Changed?.Invoke(begun, true));
    }

    /// <summary>Returns why work cannot use an app or a tenant, or null.</summary>
    /// <param name="app">The app, or null.</param>
    /// <param name="tenant">The tenant in normal form, or null.</param>
    /// <param name="began">The version with which the work began. The default finds active lockouts.</param>
    public string? FindRefusal(string? app, string? tenant, long began = long.MaxValue) =>
        _last is null
            ? null
            : FindRefusal(new(app, null), began) ?? FindRefusal(new(null, tenant), began);

    /// <exception cref="StorageException">The app or the tenant is closed.</exception>
    public void ThrowIfClosed(string? app, string? tenant)
    {
        if (FindRefusal(app, tenant) is { } reason)
        {
            throw new StorageException(StorageError.Unavailable, reason);
        }
    }

    /// <summary>Returns the imports that have been active since a <see cref="Version"/>.</summary>
    public Lockout[] ImportsSince(long began)
    {
        var (all, count) = (_imports, 0);
        while (count < all.Length && all[count].Ended > began)
        {
            count++;
        }

        return count == 0 ? [] : Array.ConvertAll(all[..count], one => one.Lockout);
    }

    /// <summary>Returns an import since a version that can have changed some records, or null.</summary>
    /// <param name="app">App of the records. Null for all apps.</param>
    /// <param name="tenant">Tenant of the records. Null for all, empty for none.</param>
    /// <param name="began">The version before the records were read.</param>
    public Lockout? FindImport(string? app, string? tenant, long began)
    {
        foreach (var import in ImportsSince(began))
        {
            if (import.Scope.Matches(app, tenant))
            {
                return import;
            }
        }

        return null;
    }

    /// <summary>Reads a list, and fails if <see cref="FindImport"/> finds an import.</summary>
    public async ValueTask<T> ReadWholeAsync<T>(
        string? app,
        string? tenant,
        Func<ValueTask<T>> read
    )
    {
        // The first check keeps a partial result out of the reader's cache.
        var began = Version;
        ThrowIfImported();
        var result = await read();
        ThrowIfImported();
        return result;

        void ThrowIfImported()
        {
            if (FindImport(app, tenant, began) is { } import)
            {
                throw new StorageException(StorageError.Unavailable, import.Reason);
            }
        }
    }

    /// <summary>Requires the fences of a commit's tenants. Returns a refusal, or null.</summary>
    /// <param name="commit">The commit.</param>
    /// <param name="app">App of the commit.</param>
    /// <param name="rules">Assigns the app's keys to tenants. Null if the app has none.</param>
    /// <param name="tenant">Tenant of the writer, or null.</param>
    /// <param name="began">The version with which the writer's run began. Null for other code.</param>
    public string? Guard(
        Commit commit,
        string app,
        KeyPartitioner? rules,
        string? tenant,
        long? began
    )
    {
        if ((_last is null && rules is null && tenant is null) || commit.IsOfLockout)
        {
            return null;
        }

        var (version, usesApp) = (began ?? Version, began is not null);
        HashSet<string>? others = null;
        for (var reader = commit.Read(); reader.TryRead(out var o); )
        {
            // One commit expires the keys of many tenants.
            if (o.ChangesData && o.Tag != CommitTag.Expire)
            {
                usesApp = true;
                if (
                    rules is not null
                    && rules.ValueIn(o.Key) is { IsEmpty: false } owner
                    && !Ascii.Equals(owner, tenant)
                )
                {
                    (others ??= []).Add(Encoding.UTF8.GetString(owner));
                }
            }
        }

        var refusal = (usesApp ? FindRefusal(app, null, version) : null) ?? Add(tenant);
        foreach (var other in others ?? Enumerable.Empty<string>())
        {
            refusal ??= Add(other);
        }

        return refusal;

        string? Add(string? one)
        {
            if (one is not null)
            {
                DataScope.RequireOpen(commit, one, version);
            }

            return FindRefusal(null, one, version);
        }
    }

    private string? FindRefusal(DataScope scope, long began) =>
        !_last!.TryGetValue(scope, out var last) ? null
        : _active.Contains(last) ? last.Reason
        : began <= last.Version ? Overtaken
        : null;
}
