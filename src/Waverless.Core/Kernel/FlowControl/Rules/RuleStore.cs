using System.Buffers;
using Microsoft.Extensions.Logging;
using Waverless.Concurrency;
using Waverless.Kv;
using Waverless.Kv.Transfer;

namespace Waverless.Flow;

/// <summary>Loads and changes the stored flow rules. Thread-safe.</summary>
/// <remarks>A change returns the nodes that have not confirmed it, because they cannot be reached.</remarks>
internal sealed partial class RuleStore(
    FlowRules rules,
    IStorageEngine engine,
    TimeProvider time,
    ILogger logger
)
{
    private const int LoggedMax = 20;

    private readonly Gate _gate = new(concurrency: 1, queueMax: int.MaxValue);
    private bool _hasLoaded;

    /// <summary>Raised once, after <see cref="FlowRules.IsLoaded"/> has been set.</summary>
    public event Action? Loaded;

    public FlowRules Rules => rules;

    /// <summary>Sends a changed page to the other nodes. Null for a single node.</summary>
    public Func<RulePage, CancellationToken, Task<uint[]>>? Publish { get; set; }

    /// <summary>Applies the rules in the node's own store.</summary>
    public Task LoadAsync(IStorageEngine local, CancellationToken ct) =>
        local.Partitions.Contains(RulePage.Partition) ? ReadAsync(local, ct) : Task.CompletedTask;

    /// <summary>Lets events and timers start. Further calls do nothing.</summary>
    public void SetLoaded()
    {
        if (Interlocked.Exchange(ref _hasLoaded, true))
        {
            return;
        }

        if (rules.PauseCount > 0 || !rules.Limits.IsEmpty)
        {
            LogRules();
        }

        rules.IsLoaded = true;
        rules.NotifyChanged();
        Loaded?.Invoke();
    }

    /// <summary>Changes the rule of a scope, and those that are stored under former names.</summary>
    /// <exception cref="InvalidOperationException">There are too many rules.</exception>
    public async Task<uint[]> ChangeAsync(
        RuleScope scope,
        Func<Rule, Rule> change,
        CancellationToken ct
    )
    {
        var function = rules.FunctionOf(scope);
        scope = scope with { Name = function?.Name ?? scope.Name };
        var silent = await ChangeAsync(
            RulePage.NumberOf(scope),
            page => Set(page, scope, change),
            ct
        );
        foreach (var name in function?.FormerNames ?? [])
        {
            var former = scope with { Name = name };
            var number = RulePage.NumberOf(former);
            if (rules.PageAt(number)?.Rules.ContainsKey(former) == true)
            {
                silent =
                [
                    .. silent.Union(
                        await ChangeAsync(number, page => Set(page, former, change), ct)
                    ),
                ];
            }
        }

        // The time follows the pause in a second commit. The clocks of a cluster would prove no order.
        if (
            Publish is null
            && scope is { App: { } app, Key: null, IsTimer: false }
            && rules.Find(scope).IsPaused
        )
        {
            await StoreAsync(RulePage.NumberOf(scope), Stamp, CancellationToken.None);

            void Stamp(RulePage page)
            {
                if (page.Rules.GetValueOrDefault(scope).IsPaused)
                {
                    page.Resumes.TryAdd(RulePage.PauseOf(app, scope.Name), page.Version);
                }
            }
        }

        return silent;
    }

    /// <summary>Pauses imported work. Health shows the pause until it ends.</summary>
    public Task<uint[]> PauseImportAsync(RuleScope scope, CancellationToken ct) =>
        ChangeAsync(
            RulePage.NumberOf(scope),
            page =>
            {
                Set(page, scope, rule => rule with { IsPaused = true });
                page.Resumes[RulePage.ImportOf(scope)] = page.Version;
            },
            ct
        );

    /// <summary>Changes the values of a limit. Null stands for the declared values.</summary>
    public Task<uint[]> ChangeLimitAsync(
        string name,
        Func<LimitSettings?, LimitSettings?> change,
        CancellationToken ct
    ) =>
        ChangeAsync(
            RulePage.NumberOf(name),
            page =>
            {
                page.Limits.Remove(name, out var before);
                if (change(before) is { } after)
                {
                    page.Limits[name] = after;
                }
            },
            ct
        );

    /// <summary>Ends the requested delays and the pauses of the circuits of a limit.</summary>
    public Task<uint[]> ResumeLimitAsync(string name, CancellationToken ct) =>
        ChangeAsync(RulePage.NumberOf(name), page => page.Resumes[name] = page.Version, ct);

    /// <summary>Deletes the rules of an app whose data is deleted.</summary>
    public async Task RemoveAsync(string app, CancellationToken ct)
    {
        if (!rules.IsLoaded)
        {
            throw new StorageException(
                StorageError.Unavailable,
                "The flow rules are not loaded yet."
            );
        }

        for (var number = 0; number < RulePage.Count; number++)
        {
            var known = rules.PageAt(number) ?? new(number);
            var scopes = known.Rules.Keys.Where(scope => scope.App == app).ToList();
            var names = known
                .Limits.Keys.Union(known.Resumes.Keys)
                .Where(name => name.StartsWith(app + ":", StringComparison.Ordinal))
                .ToList();
            var lockout = known.Lockouts.Find(one => one.Scope == new DataScope(app, null));
            if (scopes.Count + names.Count > 0 || lockout is not null)
            {
                await ChangeAsync(
                    number,
                    page =>
                    {
                        scopes.ForEach(scope => page.Rules.Remove(scope));
                        names.ForEach(name => page.Limits.Remove(name));
                        names.ForEach(name => page.Resumes.Remove(name));
                        page.Lockouts.Remove(lockout!);
                    },
                    ct
                );
            }
        }
    }

    /// <summary>Stores this node's version of a page if the cluster's metadata has lost it.</summary>
    public Task RestoreAsync(int number, CancellationToken ct) => StoreAsync(number, null, ct);

    private async Task ReadAsync(IStorageEngine local, CancellationToken ct) =>
        (await RulePage.ReadAsync(local, RulePage.Prefix, ct)).ForEach(rules.Apply);

    private void Set(RulePage page, RuleScope scope, Func<Rule, Rule> change)
    {
        var isNew = !page.Rules.Remove(scope, out var before);
        var after = change(before);
        if (
            before.IsPaused
            && !after.IsPaused
            && scope is { App: { } app, Key: null, IsTimer: false }
        )
        {
            page.Resumes[RulePage.NameOf(app, scope.Name)] = page.Version;
            page.Resumes.Remove(RulePage.PauseOf(app, scope.Name));
        }

        if (!after.IsPaused)
        {
            page.Resumes.Remove(RulePage.ImportOf(scope));
        }

        if (after == default)
        {
            return;
        }

        if (isNew && rules.Count >= FlowRules.RulesMax)
        {
            throw new InvalidOperationException(
                $"The rule for {scope.ToTarget()} was not stored, because there are {FlowRules.RulesMax} "
                    + "rules. Remove pauses, weights or quotas that are not needed."
            );
        }

        page.Rules[scope] = after;
    }

    /// <summary>Changes a copy of a page. The change runs again after a conflict.</summary>
    public async Task<uint[]> ChangeAsync(int number, Action<RulePage> change, CancellationToken ct)
    {
        var page = await StoreAsync(number, change, ct);
        return Publish is null ? [] : await Publish(page, ct);
    }

    private async Task<RulePage> StoreAsync(
        int number,
        Action<RulePage>? change,
        CancellationToken ct
    )
    {
        await _gate.EnterAsync(ct);
        try
        {
            while (true)
            {
                if (await TryStoreAsync(number, change, ct) is { } page)
                {
                    rules.Apply(page);
                    return page;
                }
            }
        }
        finally
        {
            _gate.Exit();
        }
    }

    /// <summary>Returns the stored page. Null if another node has changed it in the meantime.</summary>
    private async Task<RulePage?> TryStoreAsync(
        int number,
        Action<RulePage>? change,
        CancellationToken ct
    )
    {
        ct.ThrowIfCancellationRequested();
        var (key, into, commit) = (
            RulePage.KeyOf(number),
            new ArrayBufferWriter<byte>(),
            new Commit()
        );
        var read = await engine.GetAsync(RulePage.Partition, key, ReadOptions.System, into, ct);
        var stored = read.Found ? RulePage.Decode(into.WrittenMemory) : new RulePage(number);
        var page = rules.PageAt(number) is { } own && own.Version > stored.Version ? own : stored;
        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        if (change is not null)
        {
            page = new RulePage(number)
            {
                Version = Math.Max(page.Version + 1, nowMs),
                Rules = new(page.Rules),
                Limits = new(page.Limits),
                Resumes = new(page.Resumes),
                Lockouts = [.. page.Lockouts],
            };
            change(page);
        }

        if (read.Found)
        {
            commit.RequireRevision(key.Span, read.Number, KeyArea.System);
        }
        else
        {
            commit.RequireAbsent(key.Span, KeyArea.System);
        }

        if (Publish is not null)
        {
            // Watches do not report the system area.
            commit.Put(key.Span, [], KeyArea.Data);
        }

        commit.Stamp(default, nowMs, 0);
        // A cancelled wait could leave a stored rule that this node does not apply.
        return page == stored || await page.WriteAsync(engine, commit, CancellationToken.None)
            ? page
            : null;
    }

    private void LogRules()
    {
        var paused = rules
            .All.Where(one => one.Value.IsPaused)
            .Select(one => $"{one.Key.ToTarget()}");
        if (paused.Order(StringComparer.Ordinal).Take(LoggedMax).ToList() is [_, ..] first)
        {
            LogPaused(rules.PauseCount, first);
        }

        foreach (var name in rules.Limits.Keys.Order(StringComparer.Ordinal))
        {
            LogChanged(name);
        }
    }

    [LoggerMessage(
        2140,
        LogLevel.Information,
        "Paused ({Count}): {Targets}. The events wait until you run 'waverless flow resume'."
    )]
    private partial void LogPaused(int count, List<string> targets);

    [LoggerMessage(
        2141,
        LogLevel.Information,
        "The limit '{Limit}' has changed values. 'waverless flow reset-limit' restores the declared ones."
    )]
    private partial void LogChanged(string limit);
}
