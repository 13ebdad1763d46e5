using Waverless.Apps;
using Waverless.Tenancy;

namespace Waverless.Splitting;

/// <summary>Translates <c>split</c> and <c>gather</c> into keys, messages and built-in functions.</summary>
/// <param name="processors">Number of functions that can compute at once on this node.</param>
internal sealed class SplitExpansion(int processors) : IDeploymentRule
{
    private const KeyOperations Everything =
        KeyOperations.Get | KeyOperations.Set | KeyOperations.Delete;

    // Each invocation holds its input in memory. The second one loads while the first computes.
    private int ConcurrencyDefault => 2 * processors;

    public AppManifest Expand(AppManifest app)
    {
        if (!app.Functions.Any(function => function.IsStage))
        {
            return app;
        }

        Reject(app, StageRules.FindErrors(app).Select(found => $"{found.Error}."));
        Reject(app, FindUnsupported(app));

        var stages = new Dictionary<string, FunctionManifest>(StringComparer.Ordinal);
        var builtIn = new List<FunctionManifest>();
        foreach (var first in app.Functions.Where(function => function.Split is not null))
        {
            var chain = StageRules.ChainOf(app, first).ToList();
            chain.ForEach(stage => stages.Add(stage.Name, AsStage(app, first, stage)));
            builtIn.AddRange(BuiltInOf(app, chain));
        }

        var expanded = app with
        {
            Functions =
            [
                .. app.Functions.Select(function =>
                    stages.GetValueOrDefault(function.Name, function)
                ),
                .. builtIn,
            ],
            Unexpanded = app,
        };
        Reject(app, FindTakenNames(app, builtIn).Concat(FindRivalRules(expanded)));
        return expanded;
    }

    private FunctionManifest AsStage(
        AppManifest app,
        FunctionManifest first,
        FunctionManifest stage
    )
    {
        var grants = stage.Kvs.Add(IntermediateOf(app));
        if (stage.Gather?.Output is { } output)
        {
            grants = grants.Add(Grant(app, output, KeyOperations.Set, placeholder: 1));
        }

        var hasOwnConcurrency = stage.Limits.Concurrency != FunctionLimits.ConcurrencyDefault;
        return stage with
        {
            Messages = true,
            Kvs = grants,
            Sends = stage.Sends.Add(new(app.Name, SplitKeys.CoordinatorOf(first.Name))),
            Http = [.. stage.Http.Select(http => http with { IgnoresAsync = true })],
            Limits = hasOwnConcurrency
                ? stage.Limits
                : stage.Limits with
                {
                    Concurrency = ConcurrencyDefault,
                },
        };
    }

    private IEnumerable<FunctionManifest> BuiltInOf(AppManifest app, List<FunctionManifest> chain)
    {
        var first = chain[0];
        var name = SplitKeys.CoordinatorOf(first.Name);
        var watched = chain.ConvertAll(stage => new FunctionAddress(app.Name, stage.Name));
        var leases = SplitKeys.LeasesOf(first.Name);
        var coordinator = new FunctionManifest
        {
            Name = name,
            BuiltInFor = first.Name,
            Messages = true,
            Commit = CommitMode.Atomic,
            History = HistoryMode.Off,
            Kvs =
            [
                IntermediateOf(app),
                Grant(app, SplitKeys.RecordsOf(first.Name), Everything, placeholder: 0),
                Grant(app, leases, Everything, placeholder: 0),
            ],
            Triggers = [new(KeyTriggerKind.Delete, leases)],
            Sends = [.. watched, new(app.Name, name)],
        };
        var key = first.Split!.Key;
        var splitter = new FunctionManifest
        {
            Name = SplitKeys.SplitterOf(first.Name),
            BuiltInFor = first.Name,
            Messages = true,
            Commit = CommitMode.Immediate,
            History = HistoryMode.Metadata,
            Kvs = key is null ? [] : [new(key, KeyOperations.Get)],
            Triggers = key is null ? [] : [new(KeyTriggerKind.Set, key)],
            Limits = FunctionLimits.Default with
            {
                Timeout = FunctionLimits.TimeoutMax,
                Concurrency = ConcurrencyDefault,
            },
        };
        watched.Add(new(app.Name, splitter.Name));
        yield return splitter;
        yield return coordinator with
        {
            DeadLettersOf = [.. watched],
        };
    }

    private static KeyPatternGrant IntermediateOf(AppManifest app) =>
        Grant(app, SplitKeys.Intermediate, Everything, placeholder: 0);

    // The keys of a tenant are private, and all in the tenant's partition.
    private static KeyPatternGrant Grant(
        AppManifest app,
        KeyPattern pattern,
        KeyOperations operations,
        int placeholder
    ) => new(pattern, operations) { PartitionPlaceholder = app.HasTenants ? null : placeholder };

    private static IEnumerable<string> FindUnsupported(AppManifest app)
    {
        var classes = KeyClasses.Of(app);
        foreach (var stage in app.Functions.Where(function => function.IsStage))
        {
            if (stage.Tenants == TenantMode.Across)
            {
                yield return $"'{stage.Name}' runs across tenants, but each run belongs to one tenant. "
                    + "Remove [AcrossTenants] or 'tenants'.";
            }

            if (
                classes is not null
                && stage.Gather?.Output is { } output
                && classes.Of(output) != KeyClass.Private
            )
            {
                yield return $"The output '{output}' of '{stage.Name}' overlaps keys that are shared or "
                    + "name their tenant; expected private keys of each tenant. Change one of the patterns.";
            }
        }

        if (app.Confinement is not null)
        {
            yield return "A confined app cannot use 'split' or 'gather', because one input would use all "
                + "workers. Remove the settings, or do not confine the app.";
        }
    }

    private static IEnumerable<string> FindTakenNames(
        AppManifest app,
        List<FunctionManifest> builtIn
    ) =>
        from function in builtIn
        where
            app.Find(function.Name) is not null
            || NameRules.RefuseFunction(function.Name) is not null
        select $"'{function.BuiltInFor}' has 'split', which needs a function named '{function.Name}', but "
            + "that name is taken or too long. Rename a function.";

    private static IEnumerable<string> FindRivalRules(AppManifest app) =>
        from function in app.Functions
        let output = function.Gather?.Output
        where output is not null && !app.HasTenants
        from rule in KeyPartitioner.RulesOf(app)
        where rule.ConflictsWith(new(output, 1))
        select $"The output '{output}' of '{function.Name}' is partitioned by its share, but "
            + $"'{rule.Pattern}' partitions the same keys in another way. Change one of the patterns.";

    private static void Reject(AppManifest app, IEnumerable<string> reasons)
    {
        if (reasons.ToList() is [_, ..] all)
        {
            throw new AppRejectedException(app.Name, AppRejectionCode.ManifestInvalid, all);
        }
    }
}
