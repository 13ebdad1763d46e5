using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Cluster.Views;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Flow;
using Waverless.Hosting.Api;
using Waverless.Kv;
using Waverless.Nodes;

namespace Waverless.Hosting.Views;

/// <summary>Validates and stores changes of flow rules, and reads the views of all nodes.</summary>
internal sealed class FlowControl(NodeSource nodes, IServiceProvider services) : IFlowControl
{
    private Node Node => nodes.Node;

    private NodeViews Views => field ??= services.GetRequiredService<NodeViews>();

    private FlowRules Rules => Node.RuleStore.Rules;

    public ValueTask PauseAsync(FlowTarget target, CancellationToken ct = default) =>
        new(SetPausedAsync(target, true, ct));

    public ValueTask ResumeAsync(FlowTarget target, CancellationToken ct = default) =>
        new(SetPausedAsync(target, false, ct));

    public ValueTask SetWeightAsync(
        FlowTarget target,
        double? weight,
        CancellationToken ct = default
    ) => new(ChangeKeyAsync(target, rule => rule with { Weight = weight }, ct));

    public ValueTask SetBacklogMaxAsync(
        FlowTarget target,
        long? backlogMax,
        CancellationToken ct = default
    ) => new(ChangeKeyAsync(target, rule => rule with { BacklogMax = backlogMax }, ct));

    public ValueTask ChangeLimitAsync(
        string name,
        Func<LimitSettings, LimitSettings> change,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(change);
        return new(SetLimitAsync(name, change, ct));
    }

    public ValueTask ResetLimitAsync(string name, CancellationToken ct = default) =>
        new(SetLimitAsync(name, null, ct));

    public ValueTask ResumeLimitAsync(string name, CancellationToken ct = default) =>
        new(EndHoldsAsync(name, ct));

    public async Task<FlowChangeResult> SetPausedAsync(
        FlowTarget target,
        bool isPaused,
        CancellationToken ct
    )
    {
        CallerContext.Leave();
        var scope = await ResolveAsync(target, ct);
        var wasPaused = ScopesOf(target, scope).Any(one => Rules.Find(one).IsPaused);
        var unreached = await ChangeAsync(
            ScopesOf(target, scope),
            rule => rule with { IsPaused = isPaused },
            ct
        );
        var text =
            isPaused ? $"Paused {target}."
            : wasPaused ? $"Resumed {target}."
            : $"The {target} has no pause of its own.";
        return new(isPaused ? text : text + OtherPauseOf(scope), unreached);
    }

    /// <summary>Changes the weight or the quota of a key.</summary>
    public async Task<FlowChangeResult> ChangeKeyAsync(
        FlowTarget target,
        Func<Rule, Rule> change,
        CancellationToken ct
    )
    {
        CallerContext.Leave();
        var scope = await ResolveAsync(target, ct);
        var error = change(default) switch
        {
            _ when scope.Key is null || scope.IsTimer =>
                "Weights and quotas apply to fairness keys. Name a key, and no timer.",
            { Weight: not (null or (>= FlowRules.WeightMin and <= FlowRules.WeightMax)) } =>
                "Set a weight from 0.001 to 1000. To stop the key's events, pause it.",
            { BacklogMax: < 1 } => "Set a backlog quota of 1 or more.",
            _ => null,
        };
        return error is null
            ? new($"Changed {target}.", await ChangeAsync(ScopesOf(target, scope), change, ct))
            : throw new ArgumentException($"The {target} was not changed. {error}");
    }

    /// <summary>Changes a limit, or resets it if <paramref name="change"/> is null.</summary>
    public async Task<FlowChangeResult> SetLimitAsync(
        string name,
        Func<LimitSettings, LimitSettings>? change,
        CancellationToken ct
    )
    {
        CallerContext.Leave();
        var declared = await FindLimitAsync(name, ct);
        var unreached = await Node.RuleStore.ChangeLimitAsync(
            name,
            changed => change is null ? null : Checked(name, change(changed ?? declared)),
            ct
        );
        if (change is null)
        {
            unreached = await Node.RuleStore.ResumeLimitAsync(name, ct);
        }

        return new($"{(change is null ? "Reset" : "Changed")} limit '{name}'.", unreached);
    }

    public async Task<FlowChangeResult> EndHoldsAsync(string name, CancellationToken ct)
    {
        CallerContext.Leave();
        await FindLimitAsync(name, ct);
        return new($"Resumed limit '{name}'.", await Node.RuleStore.ResumeLimitAsync(name, ct));
    }

    public async ValueTask<IReadOnlyList<FlowRule>> ListRulesAsync(CancellationToken ct = default)
    {
        CallerContext.Leave();
        await OpenAsync(ct);
        return [.. RulesView.List(Rules).OrderBy(RulesView.OrderOf, StringComparer.Ordinal)];
    }

    public async ValueTask<IReadOnlyList<LimitStatus>> ListLimitsAsync(
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        var list = await ReadAsync<LimitList>(LimitsView.ViewName, ViewQuery.Empty, ct);
        return Array.ConvertAll(
            list.Limits,
            one => new LimitStatus(
                one.Name,
                one.Values.ToSettings(),
                one.Declared?.ToSettings(),
                one.Changed,
                one.Running,
                one.WaitsFor?.ToWait()
            )
        );
    }

    public async ValueTask<IReadOnlyList<QueueStatus>> ListQueuesAsync(
        string? app = null,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        if (app is not null)
        {
            await ResolveAsync(FlowTarget.ForApp(app), ct);
        }

        var list = await ReadAsync<QueueList>(
            QueuesView.ViewName,
            ViewQuery.Empty.With("app", app),
            ct
        );
        return Array.ConvertAll(
            list.Queues,
            one => new QueueStatus(
                FunctionAddress.Parse(one.Function),
                one.Total.ToStatus(),
                [.. one.Keys.Select(key => key.ToStatus())],
                one.Complete && list.Silent is null
            )
        );
    }

    public async ValueTask<WaitingPage> ListWaitingAsync(
        WaitingQuery query,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(query);
        if (query.NamedLimit is null)
        {
            return await WaitingPage.ReadAllAsync(
                query.After,
                after =>
                    ListWaitingAsync(query with { After = after, Limit = ViewPage.LimitMax }, ct)
            );
        }

        var arguments = ViewQuery
            .Empty.With("function", query.Function)
            .With("key", query.Key)
            .With("job", query.JobId)
            .With("after", query.After)
            .With("limit", $"{query.Limit}");
        var list = await ReadAsync<WaitingList>(WaitingView.ViewName, arguments, ct);
        if (list.Silent?.FirstOrDefault(OwnsData) is > 0 and var silent)
        {
            throw new StorageException(
                StorageError.Unavailable,
                $"The events of '{query.Function}' cannot be listed, because node {silent} does not respond."
            );
        }

        var events = list.Events.Select(one => new WaitingEvent(
            one.Id,
            FlowDescriptions.ValueOf<EventKind>(one.Kind),
            one.Key,
            one.Job,
            one.CreatedAt.Time ?? default,
            one.Attempts,
            one.WaitsFor.ToWait()
        ));
        return new([.. events], list.Next);
    }

    private async Task<LimitSettings> FindLimitAsync(string name, CancellationToken ct)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        await OpenAsync(ct);
        var declared = Node.Limits.All.GetValueOrDefault(name);
        if (declared is null)
        {
            // The hosts of a cluster can declare different limits.
            var all = await ListLimitsAsync(ct);
            var found =
                all.FirstOrDefault(limit => limit.Name == name)
                ?? throw new ArgumentException(
                    FlowNames.Unknown("limit", name, all.Select(limit => limit.Name), "flow limits")
                );
            declared = found.Declared ?? found.Settings;
        }

        return declared;
    }

    private bool OwnsData(uint id) => Node.Cluster?.Owners.Map.ShardCountOf(new(id)) > 0;

    private Task OpenAsync(CancellationToken ct) =>
        Node.Readiness.EnsureOpen().OrCancelledAsync(ct);

    private async Task<RuleScope> ResolveAsync(FlowTarget target, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(target);
        await OpenAsync(ct);
        return await new FlowNames(Node).ResolveAsync(target, ct);
    }

    private RuleScope[] ScopesOf(FlowTarget target, RuleScope scope)
    {
        var names = new FlowNames(Node);
        var given = target is { Timer: null, Key: { } text }
            ? names
                .SpellingsOf(target.App, target.Function, text)
                .Select(key => scope with { Key = key })
            : [scope];
        return [.. given.Union(names.RespelledRulesOf(scope))];
    }

    private async Task<uint[]> ChangeAsync(
        IEnumerable<RuleScope> scopes,
        Func<Rule, Rule> change,
        CancellationToken ct
    )
    {
        var unreached = new SortedSet<uint>();
        foreach (var scope in scopes)
        {
            unreached.UnionWith(await Node.RuleStore.ChangeAsync(scope, change, ct));
        }

        return [.. unreached];
    }

    /// <summary>Returns a sentence about another pause that overlaps a scope, or an empty text.</summary>
    private string OtherPauseOf(RuleScope scope)
    {
        static bool Overlap(string? one, string? other) => (one ?? other) == (other ?? one);
        var others =
            from one in Rules.All
            where
                one.Value.IsPaused
                && Overlap(one.Key.App, scope.App)
                && Overlap(one.Key.Name, scope.Name)
                && Overlap(one.Key.Key, scope.Key)
            select $" The {one.Key.ToTarget()} is still paused.";
        return Node.Triggers.ArePaused
            ? " All triggers are still paused. Run 'waverless triggers resume'."
            : others.Min(StringComparer.Ordinal) ?? "";
    }

    private LimitSettings Checked(string name, LimitSettings? limit) =>
        (
            limit is null
                ? "The change returned null."
                : limit.FindError() ?? FindCostError(name, limit)
        )
            is { } error
            ? throw new ArgumentException($"The limit '{name}' was not changed. {error}")
            : limit!;

    private string? FindCostError(string name, LimitSettings limit)
    {
        var errors =
            from app in Node.Catalog.Current.Apps.Values
            from function in app.Functions.Values
            from use in function.Manifest.LimitedBy
            where use.Name == name && use.Cost > limit.CostMax
            orderby use.Cost descending
            select $"A run of '{function.Address}' costs {use.Cost}, so each value must be at least that.";
        return errors.FirstOrDefault();
    }

    private async Task<T> ReadAsync<T>(string view, ViewQuery query, CancellationToken ct)
    {
        await OpenAsync(ct);
        var response = await Views.ReadAsync(view, query, ct);
        return response.Code switch
        {
            null => response.Read<T>(),
            ViewResponse.BadRequest or ViewResponse.NotFound => throw new ArgumentException(
                response.Message
            ),
            _ => throw new StorageException(StorageError.Unavailable, response.Message!),
        };
    }
}
