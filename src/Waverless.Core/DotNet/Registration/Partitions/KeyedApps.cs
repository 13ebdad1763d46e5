using System.Collections.Immutable;
using Waverless.Apps;

namespace Waverless.Runtime.Managed;

/// <summary>Derives the partition rules of a .NET app from its functions, and checks them.</summary>
internal static class KeyedApps
{
    /// <summary>Number of partitions of an app that declares a key but no number.</summary>
    public const int PartitionsDefault = 64;

    /// <summary>Maximum number of partitioned patterns. All pairs of patterns are compared.</summary>
    public const int RulesMax = 256;

    /// <summary>Returns whether an app declares a partition key.</summary>
    public static bool IsKeyed(AppManifest app) =>
        !app.Rules.IsEmpty
        || app.Functions.Any(function =>
            function.PartitionBy is not null
            || function.Kvs.Any(grant => grant.PartitionPlaceholder is not null)
        );

    /// <summary>Adds the rules of named placeholders to an app that declares a partition key.</summary>
    /// <param name="app">The app.</param>
    /// <param name="functions">Declarations of the app's functions, in the same order.</param>
    /// <exception cref="AppRejectedException">The declarations contradict each other.</exception>
    public static AppManifest Complete(
        AppManifest app,
        IReadOnlyList<FunctionDeclaration> functions
    )
    {
        var errors = new List<string>();
        var ofEntities = KeyPartitioner.RulesOf(app);
        app = app with
        {
            EntityKeys =
            [
                .. functions
                    .SelectMany(function => function.EntityKeys)
                    .Where(key => ofEntities.Any(rule => rule.Pattern.Equals(key.Pattern)))
                    .Distinct(),
            ],
        };
        var named = NamedRules(app, functions, ofEntities, errors).Except(ofEntities).ToList();
        var rules = ofEntities
            .Concat(named)
            .Where(rule => !DerivedKeys.Contains(rule.Pattern.LiteralPrefix))
            .ToImmutableArray();
        if (rules.Length > RulesMax)
        {
            throw new AppRejectedException(
                app.Name,
                AppRejectionCode.LimitExceeded,
                [$"It has {rules.Length} partitioned key patterns; expected at most {RulesMax}."]
            );
        }

        errors.AddRange(FindOverlaps(rules));
        if (
            app.Tenancy is not null
            && functions
                .SelectMany(function => function.KeyNames)
                .Concat(app.EntityKeys.Select(key => key.Name))
                .Distinct(StringComparer.OrdinalIgnoreCase)
                .ToList()
                is [var first, var second, ..]
        )
        {
            errors.Add(
                $"It has the partition keys '{first}' and '{second}', but the tenant is its only partition "
                    + $"key. If both are the tenant, give them one name. Or call Except(\"{app.Name}\")."
            );
        }

        errors.AddRange(
            from entity in functions.SelectMany(function => function.EntityPatterns).Distinct()
            where !ofEntities.Any(rule => rule.Pattern.Equals(entity))
            from rule in named
            where rule.Pattern.Intersects(entity)
            select $"The pattern {Describe(rule)} partitions the entities '{entity}', whose type has no "
                + "partition key. Set PartitionBy in [Entity], or rename the placeholder."
        );
        var type = app.KeyType ?? InferKeyType(app, functions, rules);
        app = app with
        {
            IsKeyed = true,
            KeyType = type,
            InferredKeyType = app.Tenancy is null ? type : null,
            Partitions = PartitionsDefault,
            Rules =
            [
                .. app.Rules,
                .. named.OrderBy(rule => rule.Pattern.Text, StringComparer.Ordinal),
            ],
            Functions =
            [
                .. app.Functions.Zip(
                    functions,
                    (one, declared) =>
                        app.Tenancy is not null
                            ? ForTenants(one, declared)
                            : Check(one, declared, rules, errors)
                ),
            ],
        };
        return errors.Count == 0
            ? app
            : throw new AppRejectedException(app.Name, AppRejectionCode.ManifestInvalid, errors);
    }

    /// <summary>Returns the type that entities give to all keys. Null if a key can be plain text.</summary>
    private static Type? InferKeyType(
        AppManifest app,
        IReadOnlyList<FunctionDeclaration> functions,
        ImmutableArray<PartitionRule> rules
    )
    {
        var keys = app.EntityKeys;
        var hasText =
            rules.Any(rule => !keys.Any(key => key.Pattern.Equals(rule.Pattern)))
            || functions.Any(function => function.Partition?.Key.KeyType == typeof(string))
            || functions
                .SelectMany(function => function.KeyNames)
                .Except(keys.Select(key => key.Name), StringComparer.OrdinalIgnoreCase)
                .Any();

        // All integer types have the same spellings.
        var types = keys.Select(key => key.Type.IsPrimitive ? typeof(long) : key.Type).Distinct();
        return !hasText && types.ToList() is [var only] && only != typeof(string) ? only : null;
    }

    private static IEnumerable<PartitionRule> NamedRules(
        AppManifest app,
        IReadOnlyList<FunctionDeclaration> functions,
        ImmutableArray<PartitionRule> ofEntities,
        List<string> errors
    )
    {
        var names = functions
            .SelectMany(function => function.KeyNames)
            .Distinct(StringComparer.OrdinalIgnoreCase)
            .ToList();
        var entities = functions.SelectMany(function => function.EntityPatterns).ToHashSet();
        foreach (var function in functions)
        {
            var templates = function.Grants.Concat(function.Placeholders.Templates);
            foreach (var template in templates.Where(one => one.Pattern.App is null))
            {
                // The function's own key wins over the keys of other functions, and these over entities.
                var pattern = template.Pattern;
                List<int> found =
                    function.Manifest.PartitionBy is { } key
                    && template.IndexOf(key.Placeholder) is >= 0 and var own
                        ? [own]
                    : ofEntities.Any(rule => rule.Pattern.Equals(pattern)) ? []
                    : Find(template, names) is [_, ..] ofFunctions ? ofFunctions
                    : entities.Contains(pattern) ? []
                    : Find(template, app.EntityKeys.Select(one => one.Name));
                var isRest =
                    pattern.Tokens[^1].Kind == PatternTokenKind.Rest
                    && found.Contains(pattern.PlaceholderCount - 1);
                if (found.Count > 1 || isRest)
                {
                    errors.Add(
                        $"The pattern '{pattern}' of '{function.Address}' has "
                            + (isRest ? "a partition key in '{*}'" : "several partition keys")
                            + $"; expected one placeholder such as '{{{template.Names[found[0]]}}}'."
                    );
                }
                else if (found is [var placeholder])
                {
                    yield return new(pattern, placeholder);
                }
            }
        }
    }

    // All keys and triggers of a tenant's function have the tenant, also without a placeholder.
    private static FunctionManifest ForTenants(
        FunctionManifest function,
        FunctionDeclaration declared
    ) =>
        function.Tenants == TenantMode.Across && declared.Partition is { IsOfClass: true }
            ? function with
            {
                PartitionBy = null,
            }
            : function;

    private static List<int> Find(KeyTemplate template, IEnumerable<string> names) =>
        [.. names.Select(template.IndexOf).Where(index => index >= 0).Distinct()];

    private static IEnumerable<string> FindOverlaps(ImmutableArray<PartitionRule> rules) =>
        rules.SelectMany(
            (rule, index) =>
                from other in rules.Take(index)
                where rule.ConflictsWith(other)
                select $"A key can match both {Describe(other)} and {Describe(rule)}, which give it "
                    + "different partition keys. Change a pattern, or rename its placeholder."
        );

    private static string Describe(PartitionRule rule)
    {
        var (before, after) = rule.Split();
        return $"'{before}{{key}}{after}'";
    }

    /// <summary>Checks that a function with a key can get that key, and can write its data.</summary>
    private static FunctionManifest Check(
        FunctionManifest function,
        FunctionDeclaration declared,
        ImmutableArray<PartitionRule> rules,
        List<string> errors
    )
    {
        if (function.PartitionBy is not { } key)
        {
            return function;
        }

        bool IsPartitioned(KeyPattern pattern) =>
            pattern.App is null && rules.Any(rule => rule.Pattern.Intersects(pattern));
        var keyless = function.Triggers.FirstOrDefault(trigger =>
            !IsPartitioned(trigger.Pattern)
            && !key.Triggers.Any(one => one.Pattern.Equals(trigger.Pattern))
        );
        var written =
            function.Commit == CommitMode.Immediate ? [] : function.WrittenPatterns.ToList();
        var reason =
            function.Timer is not null
                ? "its timer supplies none. Let a function without a key send a message for each key"
            : keyless is not null
                ? $"its trigger '{keyless.Pattern}' supplies none. Add '{{{key.Placeholder}}}' to the pattern"
            : written.Find(pattern => !IsPartitioned(pattern)) is { } shared
                ? $"it writes '{shared}', which has none. Add '{{{key.Placeholder}}}' to the pattern or "
                    + "PartitionBy to the entity, or send a message to a function without a key"
            : null;
        if (reason is null)
        {
            return function;
        }

        // The key of a class does not apply to background work on data that has no key.
        if (
            !declared.Partition!.IsOfClass
            || function.TakesRequests
            || written.Exists(IsPartitioned)
        )
        {
            errors.Add($"'{declared.Address}' has the partition key '{key.Name}', but {reason}.");
        }

        return function with
        {
            PartitionBy = null,
        };
    }
}
