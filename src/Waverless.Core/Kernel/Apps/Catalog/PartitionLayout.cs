using System.Collections.Immutable;
using Waverless.Kv;

namespace Waverless.Apps;

/// <summary>
/// The manifest settings that determine each key's partition: the number of partitions and the
/// partition rules. Immutable.
/// </summary>
internal sealed class PartitionLayout
{
    private readonly KeyPartitioner _partitioner;

    /// <param name="count">Number of partitions.</param>
    /// <param name="rules">
    /// Partition rules. Each rule names a key pattern and the placeholder that selects the partition.
    /// </param>
    /// <param name="isKeyed">See <see cref="AppManifest.IsKeyed"/>.</param>
    public PartitionLayout(int count, IEnumerable<PartitionRule> rules, bool isKeyed = false)
    {
        // With a single partition, partition rules have no effect.
        Rules =
            count == 1 && !isKeyed
                ? []
                : [.. rules.OrderBy(rule => rule.Pattern.Text, StringComparer.Ordinal)];
        _partitioner = new KeyPartitioner(count, Rules) { IsKeyed = isKeyed };
    }

    /// <summary>The layout of an app with one partition.</summary>
    public static PartitionLayout Single { get; } = new(1, []);

    public int Count => _partitioner.Count;

    public bool IsKeyed => _partitioner.IsKeyed;

    public bool IsSingle => Count == 1 && !IsKeyed;

    /// <summary>The rules, sorted by pattern.</summary>
    public ImmutableArray<PartitionRule> Rules { get; }

    public static PartitionLayout Of(AppManifest manifest) =>
        manifest is { Partitions: 1, IsKeyed: false }
            ? Single
            : new PartitionLayout(
                manifest.Partitions,
                KeyPartitioner.RulesOf(manifest),
                manifest.IsKeyed
            );

    public int PartitionOf(ReadOnlySpan<byte> key) => _partitioner.PartitionOf(key);

    public bool IsSameAs(PartitionLayout other) =>
        Count == other.Count && IsKeyed == other.IsKeyed && Rules.SequenceEqual(other.Rules);

    /// <summary>
    /// Returns the layout that data in this layout needs for a version of the app. The rules of keys that
    /// the version does not use stay, so that a rollback finds those keys.
    /// </summary>
    public PartitionLayout NeededBy(AppManifest version) =>
        version is { Partitions: 1, IsKeyed: false }
            ? Single
            : new(version.Partitions, RulesFor(version), version.IsKeyed);

    /// <summary>Returns whether this layout keeps the keys together that a version uses together.</summary>
    public bool CanRun(AppManifest version) =>
        IsSingle
        || (
            IsKeyed == version.IsKeyed
            && (Count == 1 || RulesFor(version).ToHashSet().SetEquals(Rules))
        );

    public PartitionLayout With(IEnumerable<PartitionRule> added) =>
        new(Count, Rules.Union(added), IsKeyed);

    public KeyPartitioner ToPartitioner(
        string app,
        uint epoch,
        ImmutableArray<FormerLayout> former
    ) =>
        new(Count, Rules)
        {
            App = app,
            IsKeyed = IsKeyed,
            Epoch = epoch,
            Former = former,
        };

    private IEnumerable<PartitionRule> RulesFor(AppManifest version)
    {
        var declared = KeyPartitioner.RulesOf(version);
        var unpartitioned = version
            .Functions.SelectMany(function => function.Kvs)
            .Select(grant => grant.Pattern)
            .Where(pattern => pattern.App is null)
            .Concat(version.Shares.Select(share => share.Pattern))
            .Concat(version.Tenancy?.Shared ?? [])
            .Where(pattern => !declared.Any(rule => rule.Pattern.Intersects(pattern)));
        return declared.Union(
            Rules
                .Except(declared)
                .Where(rule =>
                    !declared.Any(rule.ConflictsWith) && !unpartitioned.Any(rule.Pattern.Intersects)
                )
        );
    }
}

/// <summary>Selects the partition of the keys that match a pattern.</summary>
/// <param name="Pattern">Pattern of the keys.</param>
/// <param name="Placeholder">
/// Index of the placeholder whose value selects the partition, starting at 0.
/// </param>
internal readonly record struct PartitionRule(KeyPattern Pattern, int Placeholder)
{
    /// <summary>Gives the keys under <see cref="TenantKeys.Prefix"/> their partition key.</summary>
    public static PartitionRule OfTenants { get; } =
        new(KeyPattern.Parse(TenantKeys.Prefix + "{}/{*}"), 0);

    /// <summary>Returns whether a key can match both rules, and get different partition keys.</summary>
    public bool ConflictsWith(PartitionRule other) =>
        Pattern.Intersects(other.Pattern) && Head() != other.Head();

    /// <summary>Returns the parts of the pattern around the partition key.</summary>
    public (string Before, string After) Split()
    {
        var parts = Pattern.Text.Split(["{}", "{*}"], Placeholder + 2, StringSplitOptions.None);
        return (string.Join("{}", parts[..^1]), parts[^1]);
    }

    // The pattern up to the separator after its partition key.
    private string Head()
    {
        var after = Split().After;
        return Pattern.Text[..^after.Length]
            + string.Concat(after.TakeWhile(c => char.IsAsciiLetterOrDigit(c) || c == '-'));
    }
}
