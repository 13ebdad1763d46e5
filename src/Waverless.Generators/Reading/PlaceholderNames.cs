using Microsoft.CodeAnalysis;
using Waverless.Apps;
using Waverless.Runtime.Managed;

namespace Waverless.Generators.Reading;

/// <summary>The names of the placeholders in the key patterns that trigger a function.</summary>
internal sealed class PlaceholderNames
{
    private readonly List<(AttributeData Trigger, List<string?> Names)> _patterns = [];

    public bool HasTriggers => _patterns.Count > 0;

    /// <summary>Reads the patterns of a method's key triggers and reports invalid ones.</summary>
    public static PlaceholderNames Of(IMethodSymbol method, List<Finding> findings)
    {
        var all = new PlaceholderNames();
        foreach (var trigger in method.GetAttributes().Where(one => one.Is(Names.Kv)))
        {
            var text = trigger.ConstructorArguments.FirstOrDefault().Value as string ?? "";
            if (Check(text, out var names) is { } reason)
            {
                var place = Names.LocationOf(trigger, method);
                findings.Add(Finding.At(Rules.BadPattern, place, text, reason));
            }

            all._patterns.Add((trigger, names));
        }

        if (method.Find(Names.AllKeys) is { } set)
        {
            all._patterns.Add((set, SharedNames(method, set, findings)));
        }

        return all;
    }

    /// <summary>Returns the placeholders that identify a set of keys, and reports an invalid set.</summary>
    private static List<string?> SharedNames(
        IMethodSymbol method,
        AttributeData set,
        List<Finding> findings
    )
    {
        var place = Names.LocationOf(set, method);
        var patterns = SettingsReader.Texts(set).ToList();
        var counts = set
            .NamedArguments.Where(named => named.Key is "Count" or "CountKey")
            .Select(named => named.Value.Value)
            .OfType<object>()
            .ToList();
        var all = new List<List<string?>>();
        foreach (var text in patterns.Concat(counts.OfType<string>()))
        {
            if (Check(text, out var names) is { } reason)
            {
                findings.Add(Finding.At(Rules.BadPattern, place, text, reason));
            }

            all.Add(names);
        }

        List<string?> shared = all.Count == 0 ? [] : [.. all[0].Take(all[0].Count - counts.Count)];
        var expected =
            patterns.Count == 0 ? "at least one pattern"
            : counts.Count > 1 ? "either Count or CountKey"
            : counts.Count > 0 && patterns.Count > 1 ? "one pattern, because the set has a count"
            : all.Skip(1).Any(names => !names.SequenceEqual(shared))
                ? "the same placeholders in the same order in all patterns, and the name of a part last"
            : null;
        if (expected is not null)
        {
            findings.Add(Finding.At(Rules.BadKeySet, place, method.Name, expected));
        }

        return shared;
    }

    /// <summary>
    /// Returns the reason why a key pattern is invalid, as a phrase that completes "the key pattern
    /// ...". Null if the pattern is valid.
    /// </summary>
    public static string? Check(string text, out List<string?> names)
    {
        var reason = KeyTemplateSyntax.Split(text, out var pattern, out names);
        reason ??= KeyPatternSyntax.SplitApp(pattern, out _, out pattern);
        return reason ?? KeyPatternSyntax.Tokenize(pattern, out _);
    }

    public bool Contains(string name) => _patterns.Exists(one => one.Names.Contains(name));

    public bool AllContain(string name) => _patterns.TrueForAll(one => one.Names.Contains(name));

    /// <summary>
    /// Reports each placeholder for which the method has no parameter of the same name. Such a
    /// placeholder is probably misspelled.
    /// </summary>
    public void ReportUnbound(IMethodSymbol method, List<Finding> findings)
    {
        foreach (var (trigger, names) in _patterns)
        {
            foreach (var name in names.OfType<string>())
            {
                if (
                    !method.Parameters.Any(parameter => parameter.Name == name)
                    && !PartitionReader.IsKey(method, name)
                )
                {
                    var place = Names.LocationOf(trigger, method);
                    findings.Add(Finding.At(Rules.UnboundPlaceholder, place, name, method.Name));
                }
            }
        }
    }
}
