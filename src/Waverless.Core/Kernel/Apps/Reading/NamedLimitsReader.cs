using System.Collections.Immutable;
using Waverless.Flow;

namespace Waverless.Apps.Reading;

/// <summary>Reads <c>named_limits</c> and <c>limited_by</c>.</summary>
internal static class NamedLimitsReader
{
    public static void Declare(ManifestContext context, YamlEntry? entry)
    {
        if (entry is null)
        {
            return;
        }

        if (entry.Value is not YamlMapping { Entries.Length: <= LimitSettings.DeclaredMax } limits)
        {
            context.Errors.Add(
                entry.Value,
                $"'{entry.Name}' is {entry.Value.Kind}",
                $"a mapping of at most {LimitSettings.DeclaredMax} names to limits"
            );
            return;
        }

        foreach (var limit in limits.Entries)
        {
            if (NameRules.RefuseFunction(limit.Name) is { } reason)
            {
                context.Errors.Add(
                    limit.Key,
                    $"The limit name {limit.Key.Kind} {reason}",
                    NameRules.Expected
                );
            }

            context.NamedLimits.Add(new(context.App, limit.Name, Read(context, limit)));
        }
    }

    /// <summary>Reads a list of names, or a mapping of names to costs, and adds the app's uses.</summary>
    public static ImmutableArray<LimitUse> ReadUses(
        ManifestContext context,
        YamlEntry entry,
        ImmutableArray<LimitUse> ofApp
    )
    {
        var uses = new List<LimitUse>();
        if (entry.Value is YamlMapping costs)
        {
            foreach (var cost in costs.Entries)
            {
                Add(cost.Key, Count(context, cost) ?? 1);
            }
        }
        else
        {
            foreach (var name in (entry.Value as YamlSequence)?.Items ?? [entry.Value])
            {
                Add(name, 1);
            }
        }

        return [.. uses.Select(Resolve).UnionBy(ofApp, use => use.Name)];

        LimitUse Resolve(LimitUse use) =>
            context.NamedLimits.Find(limit => limit.Name == use.Name) is { } own
                ? new(own.FullName, use.Cost)
                : use;

        void Add(YamlNode node, int cost)
        {
            if (node is not YamlScalar { IsNull: false } name)
            {
                context.Errors.Add(
                    node,
                    $"'{entry.Name}' contains {node.Kind}",
                    "a list of limit names, or a mapping of limit names to costs"
                );
            }
            else if (new LimitUse(name.Value, cost).FindError(uses) is { } error)
            {
                context.Errors.Add(node, error.TrimEnd('.'));
            }
            else
            {
                uses.Add(new(name.Value, cost));
            }
        }
    }

    private static LimitSettings Read(ManifestContext context, YamlEntry limit)
    {
        var what = $"The limit {limit.Key.Kind}";
        var total = Fields.Of(limit.Value, ManifestKeys.NamedLimit, what, context.Errors);
        var perKey = total["per_key"] is { } entry
            ? Fields.Of(entry.Value, ManifestKeys.LimitValues, "'per_key'", context.Errors)
            : null;
        if (total.Entries.IsEmpty || perKey is { Entries.IsEmpty: true })
        {
            context.Errors.Add(
                limit.Key,
                $"{what} has no values{(perKey is null ? "" : " in 'per_key'")}",
                "'rate' or 'concurrency'"
            );
        }

        var rate = ReadRate(context, total, null);
        return new()
        {
            Rate = rate,
            Concurrency = Count(context, total["concurrency"]),
            RatePerKey = perKey is null ? null : ReadRate(context, perKey, rate?.Period),
            ConcurrencyPerKey = Count(context, perKey?["concurrency"]),
            CircuitBreaker = total["circuit_breaker"] is { } breaker
                ? ReadBreaker(context, breaker)
                : null,
        };
    }

    private static LimitRate? ReadRate(ManifestContext context, Fields fields, TimeSpan? inherited)
    {
        if (fields["rate"] is null && fields["period"] is { } alone)
        {
            context.Errors.Add(alone.Key, "'period' has no effect without a rate", "rate: N");
        }

        var period = Time(context, fields["period"]) ?? inherited ?? LimitSettings.PeriodDefault;
        return Count(context, fields["rate"]) is { } count ? new(count, period) : null;
    }

    private static CircuitBreakerSettings ReadBreaker(ManifestContext context, YamlEntry entry)
    {
        const string What = "'circuit_breaker'";
        var fields = Fields.Of(entry.Value, ManifestKeys.CircuitBreaker, What, context.Errors);
        if (fields["failures"] is null || fields["pause"] is null)
        {
            context.Errors.Add(entry.Key, $"{What} is incomplete", "'failures' and 'pause'");
        }

        return new(
            Count(context, fields["failures"]) ?? 0,
            Time(context, fields["pause"]) ?? TimeSpan.Zero,
            context.Scalars.Word(fields["per_key"], "false", "true") == 1
        );
    }

    private static int? Count(ManifestContext context, YamlEntry? entry) =>
        context.Scalars.Integer(entry, 1, LimitSettings.CountMax);

    private static TimeSpan? Time(ManifestContext context, YamlEntry? entry) =>
        context.Scalars.Duration(entry, LimitSettings.PeriodMin, LimitSettings.PeriodMax);
}
