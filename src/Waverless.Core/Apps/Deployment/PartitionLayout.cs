using System.Collections.Immutable;

namespace Waverless.Apps;

/// <summary>
/// The manifest settings that determine each key's partition: the number of partitions and the
/// partition rules. Immutable.
/// </summary>
internal sealed class PartitionLayout
{
    /// <summary>Maximum number of patterns that <see cref="Describe"/> lists.</summary>
    private const int NamedMax = 5;

    private readonly KeyPartitioner _partitioner;

    /// <param name="count">Number of partitions.</param>
    /// <param name="rules">
    /// Partition rules. Each rule names a key pattern and the placeholder that selects the partition.
    /// </param>
    public PartitionLayout(int count, IEnumerable<PartitionRule> rules)
    {
        // With a single partition, partition rules have no effect.
        Rules =
            count == 1 ? [] : [.. rules.OrderBy(rule => rule.Pattern.Text, StringComparer.Ordinal)];
        _partitioner = new KeyPartitioner(count, Rules);
    }

    /// <summary>The layout of an app with one partition.</summary>
    public static PartitionLayout Single { get; } = new(1, []);

    public int Count => _partitioner.Count;

    /// <summary>The rules, sorted by pattern.</summary>
    public ImmutableArray<PartitionRule> Rules { get; }

    public static PartitionLayout Of(AppManifest manifest) =>
        manifest.Partitions == 1
            ? Single
            : new PartitionLayout(manifest.Partitions, KeyPartitioner.RulesOf(manifest));

    public int PartitionOf(ReadOnlySpan<byte> key) => _partitioner.PartitionOf(key);

    public bool IsSameAs(PartitionLayout other) =>
        Count == other.Count && Rules.SequenceEqual(other.Rules);

    /// <summary>
    /// Returns the partitions of <paramref name="before"/> that may contain keys that belong to a
    /// different partition in this layout.
    /// </summary>
    public IEnumerable<int> PartitionsMovedFrom(PartitionLayout before)
    {
        // Adding a rule moves only keys that had no rule before. Such keys are all in partition 0.
        var onlyAdds = Count == before.Count && !before.Rules.Except(Rules).Any();
        return Enumerable.Range(0, onlyAdds ? 1 : before.Count);
    }

    /// <summary>
    /// Returns non-overlapping prefixes that cover the keys whose partition has changed. Only keys
    /// that the app uses are considered.
    /// </summary>
    /// <param name="before">The earlier layout.</param>
    /// <param name="used">Patterns of the keys that the app uses.</param>
    public IReadOnlyList<string> PrefixesMovedFrom(
        PartitionLayout before,
        IReadOnlyList<KeyPattern> used
    )
    {
        var changed =
            Count == before.Count
                ? Rules.Except(before.Rules).Concat(before.Rules.Except(Rules))
                : Rules.Union(before.Rules);
        var moved = changed.Where(rule => used.Any(rule.Pattern.Intersects));
        var prefixes = new List<string>();
        foreach (var prefix in moved.Select(PrefixOf).Order(StringComparer.Ordinal))
        {
            if (prefixes.Count == 0 || !prefix.StartsWith(prefixes[^1], StringComparison.Ordinal))
            {
                prefixes.Add(prefix);
            }
        }

        return prefixes;
    }

    /// <summary>
    /// Describes this layout in the syntax of a manifest. If <paramref name="other"/> has the same
    /// number of partitions, rules that both layouts contain are omitted.
    /// </summary>
    public string Describe(PartitionLayout other)
    {
        var rules = Count == other.Count ? Rules.Except(other.Rules).ToList() : [.. Rules];
        var named = rules
            .Take(NamedMax)
            .Select(rule => $"'partition: {rule.Placeholder}' for the keys '{rule.Pattern}'");
        return string.Join(", ", named.Prepend($"'partition: {Count}' for the app"))
            + (rules.Count > NamedMax ? ", ..." : "");
    }

    private static string PrefixOf(PartitionRule rule) =>
        System.Text.Encoding.UTF8.GetString(rule.Pattern.LiteralPrefix);
}

/// <summary>Selects the partition of the keys that match a pattern.</summary>
/// <param name="Pattern">Pattern of the keys.</param>
/// <param name="Placeholder">
/// Index of the placeholder whose value selects the partition, starting at 0.
/// </param>
internal readonly record struct PartitionRule(KeyPattern Pattern, int Placeholder);
