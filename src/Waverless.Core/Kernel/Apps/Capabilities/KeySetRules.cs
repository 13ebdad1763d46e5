using System.Collections.Immutable;
using System.Text;

namespace Waverless.Apps;

/// <summary>Checks the triggers that wait for a set of keys.</summary>
internal static class KeySetRules
{
    /// <summary>Returns a phrase that completes "the set of keys ...". Null if the set is valid.</summary>
    public static string? FindError(KeySet set)
    {
        var patterns = set.Patterns;
        if (patterns.Length is 0 or > KeySet.PatternsMax)
        {
            return $"has {patterns.Length} patterns; expected 1 to {KeySet.PatternsMax}";
        }

        if (set is { Count: < 1 } or { Count: not null, CountKey: not null })
        {
            return "has an invalid count; expected either a number above 0 or a count key";
        }

        if (
            set.Parts is { } parts
            && (parts.IsLiteral || patterns.Length != (set.CountKey is null ? 1 : 2))
        )
        {
            return "has a count; expected one pattern, whose last placeholder names the part";
        }

        foreach (var (index, pattern) in patterns.Index())
        {
            if (pattern.App is not null)
            {
                return $"contains '{pattern}'; expected keys of the function's own app";
            }

            if (patterns.Take(index).FirstOrDefault(pattern.Intersects) is { } other)
            {
                return $"is ambiguous; expected that no key matches both '{other}' and '{pattern}'";
            }

            if (
                index < patterns.Length - 1
                && !KindsOf(pattern).SequenceEqual(KindsOf(patterns[^1]).Take(set.SharedCount))
            )
            {
                return $"has different placeholders in '{pattern}' and '{patterns[^1]}'; expected the same"
                    + (set.Parts is null ? "" : ", followed by one that names the part");
            }
        }

        return null;
    }

    /// <exception cref="AppRejectedException">A set conflicts with another declaration.</exception>
    public static void Check(AppManifest app)
    {
        foreach (var function in app.Functions)
        {
            if (function.AllKeys is { } set && FindConflict(app, function, set) is { } reason)
            {
                throw new AppRejectedException(
                    app.Name,
                    AppRejectionCode.ManifestInvalid,
                    [$"'{function.Name}' waits for the set of keys '{set}', but {reason}."]
                );
            }
        }
    }

    private static string? FindConflict(AppManifest app, FunctionManifest function, KeySet set)
    {
        if (function.ValueAtEvent)
        {
            return "a set has no single value. Remove 'value: at_event' or ValueAtEvent, and read the keys";
        }

        if (function.Debounce is not null)
        {
            return "a set cannot be debounced. Send a message to a debounced function instead";
        }

        var rival = function.Triggers.FirstOrDefault(trigger =>
            trigger is { IsOfSet: false, Kind: not KeyTriggerKind.Delete, Pattern.App: null }
            && set.Patterns.Any(trigger.Pattern.Intersects)
        );
        if (rival is not null)
        {
            return $"its trigger '{rival.Pattern}' also starts it for single keys. Use two functions";
        }

        var mustBeTogether = !set.IsAcross && (app.Partitions > 1 || app.IsKeyed);
        return mustBeTogether && CanSpan(KeyPartitioner.RulesOf(app), set)
            ? "the keys of one set can be in different partitions. Partition all of these patterns by the "
                + "same shared placeholder, or none of them, or declare 'across_partitions' or "
                + "AcrossPartitions"
            : null;
    }

    private static bool CanSpan(ImmutableArray<PartitionRule> rules, KeySet set)
    {
        var layout = new KeyPartitioner(2, rules);
        var values = new HashSet<string>(StringComparer.Ordinal);
        foreach (var pattern in set.Patterns)
        {
            if (
                rules.Any(rule => rule.Pattern.Intersects(pattern))
                && !rules.Any(rule => rule.Covers(pattern))
            )
            {
                return true;
            }

            values.Add(Encoding.UTF8.GetString(layout.ValueIn(Sample(set, pattern, "a"))));
            values.Add(Encoding.UTF8.GetString(layout.ValueIn(Sample(set, pattern, "b"))));
        }

        return values.Count > 1;
    }

    /// <summary>Returns a key in which each shared placeholder has a value of its own.</summary>
    private static byte[] Sample(KeySet set, KeyPattern pattern, string part)
    {
        var index = 0;
        return
        [
            .. pattern.Tokens.SelectMany(token =>
                token.Kind == PatternTokenKind.Literal
                    ? token.Literal
                    : Encoding.UTF8.GetBytes(index++ < set.SharedCount ? $"-{index}-sample" : part)
            ),
        ];
    }

    private static IEnumerable<PatternTokenKind> KindsOf(KeyPattern pattern) =>
        pattern.Tokens.Select(token => token.Kind).Where(kind => kind != PatternTokenKind.Literal);
}
