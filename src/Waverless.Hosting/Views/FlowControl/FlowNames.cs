using System.Buffers;
using Waverless.Apps;
using Waverless.Apps.Reading;
using Waverless.Cluster;
using Waverless.Flow;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Timers;

namespace Waverless.Hosting.Views;

/// <summary>Checks the names of apps, functions and timers in a request, and normalizes its key.</summary>
internal sealed class FlowNames(Node node)
{
    private const int SuggestedTimersMax = 1_000;

    private AppTable<DeployedApp> Apps => node.Catalog.Current.Apps;

    public static string Unknown(
        string kind,
        string name,
        IEnumerable<string> known,
        string list
    ) =>
        $"There is no {kind} '{name}'. "
        + (
            Suggestion.For(name, known) is { } meant
                ? $"Did you mean '{meant}'?"
                : $"'waverless {list}' lists the names."
        );

    /// <summary>Returns the scope of a target. A target that has a rule need not exist anymore.</summary>
    /// <exception cref="ArgumentException">The target does not exist.</exception>
    public async Task<RuleScope> ResolveAsync(FlowTarget target, CancellationToken ct)
    {
        var (app, function, rules) = (target.App, target.Function, node.RuleStore.Rules);
        var scope = new RuleScope(
            app,
            target.Timer ?? function,
            target.Key is null ? null : RuleScope.Encode(target.Key),
            target.Timer is not null
        );
        if (scope.IsTimer && target.Key is { } key && rules.Find(scope) == default)
        {
            scope = scope with { Key = Normalize(app, function, key) };
        }

        var error =
            app is null || rules.Find(scope) != default
                ? null
                : FindError(app, function)
                    ?? (scope.IsTimer ? await FindTimerErrorAsync(scope, ct) : null);
        return error is null ? scope : throw new ArgumentException(error);
    }

    /// <summary>Returns the error for an unknown app or function. Null if some node has it.</summary>
    public string? FindError(string app, string? function)
    {
        if (function == KeySet.Lane)
        {
            return $"'{function}' counts the keys of sets and has no rules. Name the function of the set.";
        }

        var deployed = Apps.GetValueOrDefault(app);
        if (
            deployed is null
            && !node.Catalog.IsRemoved(app)
            && node.Cluster?.Apps?.Roster?.Nodes.Any(other => other.Find(app) is not null) != true
        )
        {
            return Unknown("app", app, Apps.Keys, "apps");
        }

        return
            function is null
            || deployed?.TryFind(function, out _) == true
            || node.Connection?.RemoteFunctions?.Exists(new(app, function)) == true
            ? null
            : Unknown(
                "function",
                function,
                deployed?.Manifest.Functions.Select(one => one.Name) ?? [],
                $"functions --app {app}"
            );
    }

    /// <summary>
    /// Returns the normalized fairness keys that a text selects. A sender can name any spelling of a
    /// <see cref="Guid"/>, but a partition key has only one.
    /// </summary>
    public string[] SpellingsOf(string? app, string? function, string key)
    {
        var exact = RuleScope.Encode(key);
        return
            Guid.TryParse(key, out _)
            && Normalize(app, function, key) is var parsed
            && parsed != exact
            ? [exact, parsed]
            : [exact];
    }

    /// <summary>Returns the scopes that have a rule, and differ only in the spelling of a key.</summary>
    public IEnumerable<RuleScope> RespelledRulesOf(RuleScope scope) =>
        Apps
            .Keys.Where(app => (scope.App ?? app) == app)
            .SelectMany(app => node.RuleStore.Rules.OtherSpellingsOf(app, scope.Key))
            .Select(key => scope with { Key = key })
            .Where(other => node.RuleStore.Rules.Find(other) != default);

    /// <summary>
    /// Returns a partition key as it is stored. If the functions parse it as a <see cref="Guid"/> or
    /// number, each spelling of the value selects the same key.
    /// </summary>
    private string Normalize(string? app, string? function, string key)
    {
        var parsed =
            from deployed in Apps.Values
            where app is null || deployed.Manifest.Name == app
            from one in deployed.Manifest.Functions
            where function is null || one.Name == function
            select one.PartitionBy?.Parse(key).Key;
        return !RuleScope.IsHashed(key) && parsed.OfType<string>().Distinct().ToList() is [var only]
            ? only
            : RuleScope.Encode(key);
    }

    private async Task<string?> FindTimerErrorAsync(RuleScope scope, CancellationToken ct)
    {
        if (node.RuleStore.Rules.FunctionOf(scope) is not null)
        {
            return null;
        }

        var (app, name) = (scope.App!, scope.Name!);
        TimerKeys.CheckName(name);
        var layout = Apps.GetValueOrDefault(app)?.Partitions;
        PartitionId[] homes =
            layout is null ? [new(app, 0)]
            : scope.Key is null ? [.. layout.AllPartitions().Select(number => layout.IdOf(number))]
            : [layout.IdOfValue(scope.Key)];
        var key = new KvKey(TimerKeys.TimerOf(name, scope.Key));
        foreach (var home in homes)
        {
            if (
                (
                    await node.Engine.GetAsync(
                        home,
                        key,
                        ReadOptions.System,
                        new ArrayBufferWriter<byte>(),
                        ct
                    )
                ).Found
            )
            {
                return null;
            }
        }

        // The suggestions for a tenant must not name the timers of other tenants.
        var own = AmbientTenant.Current.Key is { } tenant
            ? node.Timers(app).ForKey(FairnessKeys.Of(tenant)!)
            : node.Timers(app);
        var timers = await own.ListAsync(limit: SuggestedTimersMax, ct: ct);
        return timers.FirstOrDefault(one => one.Timer.Name == name) switch
        {
            null => Unknown(
                "timer",
                name,
                timers.Select(one => one.Timer.Name),
                $"timers --app {app}"
            ),
            { PartitionKey: { } other } =>
                $"The timer '{name}' exists for other keys. Name its partition key, such as '{other}'.",
            _ => scope.Key is null
                ? null
                : $"The timer '{name}' has no partition key. Omit the key.",
        };
    }
}
