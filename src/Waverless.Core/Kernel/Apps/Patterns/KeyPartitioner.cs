using System.Collections.Immutable;
using System.Text;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Apps;

/// <summary>Maps an app's keys to partitions. Immutable. Does not allocate.</summary>
/// <remarks>
/// The partition is computed from a hash of the key placeholder that the manifest selects. Keys
/// without such a placeholder are in partition 0. Stored data depends on this mapping, so it must
/// never change for a given manifest.
/// </remarks>
internal sealed class KeyPartitioner
{
    private readonly ImmutableArray<PartitionRule> _rules;

    /// <param name="count">Number of partitions.</param>
    /// <param name="rules">Patterns that select a partition. No key matches two of them.</param>
    public KeyPartitioner(int count, ImmutableArray<PartitionRule> rules)
    {
        Count = count;
        _rules = rules;
    }

    public KeyPartitioner(AppManifest manifest)
        : this(manifest.Partitions, RulesOf(manifest)) =>
        (App, IsKeyed) = (manifest.Name, manifest.IsKeyed);

    public string App { get; init; } = "";

    /// <inheritdoc cref="AppManifest.IsKeyed"/>
    public bool IsKeyed { get; init; }

    /// <summary>Number of the layout, which grows whenever the app is repartitioned.</summary>
    public uint Epoch { get; init; } = 1;

    /// <summary>Earlier layouts of the app, newest first.</summary>
    public ImmutableArray<FormerLayout> Former { get; init; } = [];

    /// <summary>Whether the app has had another layout. A first epoch can be above 1.</summary>
    public bool HasChanged => !Former.IsEmpty;

    /// <summary>Number of partitions.</summary>
    public int Count { get; }

    public ImmutableArray<PartitionRule> Rules => _rules;

    /// <summary>For each rule, the placeholder in one byte, the pattern in UTF-8, and the byte 255.</summary>
    public byte[] EncodedRules =>
        field ??= [
            .. _rules.SelectMany(rule =>
                (byte[])[(byte)rule.Placeholder, .. Encoding.UTF8.GetBytes(rule.Pattern.Text), 0xFF]
            ),
        ];

    /// <summary>Reads <see cref="EncodedRules"/>. Returns null if the bytes are invalid.</summary>
    public static KeyPartitioner? DecodeRules(ReadOnlySpan<byte> encoded)
    {
        var rules = new List<PartitionRule>();
        while (
            encoded.IndexOf((byte)0xFF) is > 0 and var end
            && KeyPattern.TryParse(Encoding.UTF8.GetString(encoded[1..end]), out var pattern, out _)
            && encoded[0] < pattern.PlaceholderCount
        )
        {
            rules.Add(new(pattern, encoded[0]));
            encoded = encoded[(end + 1)..];
        }

        return encoded.IsEmpty ? new(1, [.. rules]) : null;
    }

    /// <summary>Returns the partition of a key, starting at 0.</summary>
    public int PartitionOf(ReadOnlySpan<byte> key) =>
        Count > 1 && ValueIn(key) is { IsEmpty: false } value ? PartitionOfValue(value) : 0;

    /// <summary>Returns the id of a partition, with the epoch of this layout.</summary>
    public PartitionId IdOf(int number) => new(App, number) { Epoch = Epoch };

    /// <summary>Returns the partition of a key, with the epoch of this layout.</summary>
    public PartitionId IdOf(ReadOnlySpan<byte> key) => IdOf(PartitionOf(key));

    /// <summary>Returns the partition of a partition key. Partition 0 for null.</summary>
    public PartitionId IdOfValue(string? value) =>
        IdOf(value is null || Count == 1 ? 0 : PartitionOfValue(value));

    /// <summary>Returns the partition that the stored id of a receiver selects.</summary>
    public PartitionId DirectoryOf(string id) => IdOfValue(EventHeaders.ScopeOf(id) ?? id);

    /// <summary>Returns the partition key that a key contains. Empty if no rule matches.</summary>
    /// <remarks>A derived key has the partition key of its source.</remarks>
    public ReadOnlySpan<byte> ValueIn(ReadOnlySpan<byte> key)
    {
        if (!_rules.IsEmpty && DerivedKeys.Contains(key))
        {
            key =
                DerivedKeys.SourceOf(key) is { IsEmpty: false } source ? source
                : DerivedKeys.IsPerPartition(key) ? default
                : key;
        }

        foreach (var rule in _rules)
        {
            if (rule.Pattern.TryCapture(key, rule.Placeholder, out var value))
            {
                return key[value];
            }
        }

        return default;
    }

    /// <inheritdoc cref="PartitionOfValue(ReadOnlySpan{byte})"/>
    public int PartitionOfValue(string value)
    {
        value = IsKeyed ? PartitionKeyText.Normalize(value) : value;
        Span<byte> small = stackalloc byte[128];
        return PartitionOfValue(
            Encoding.UTF8.TryGetBytes(value, small, out var length)
                ? small[..length]
                : Encoding.UTF8.GetBytes(value)
        );
    }

    /// <summary>
    /// Returns the partition of all keys in which the partitioning placeholder has the given value.
    /// </summary>
    public int PartitionOfValue(ReadOnlySpan<byte> value) => PartitionOfValue(value, Count);

    /// <summary>Returns the partition of a value among a number of partitions.</summary>
    public static int PartitionOfValue(ReadOnlySpan<byte> value, int count)
    {
        // FNV-1a hash. A final step mixes the high bits into the low bits, because the partition
        // number depends mostly on the low bits.
        var hash = 14695981039346656037UL;
        foreach (var b in value)
        {
            hash = (hash ^ b) * 1099511628211UL;
        }

        hash ^= hash >> 33;
        hash *= 0xFF51AFD7ED558CCDUL;
        hash ^= hash >> 33;
        return (int)(hash % (ulong)count);
    }

    /// <summary>Returns the partition rules of an app, without duplicates.</summary>
    public static ImmutableArray<PartitionRule> RulesOf(AppManifest manifest) =>
        !manifest.Rules.Any()
        && manifest.Functions.All(function =>
            function.Kvs.All(grant => grant.PartitionPlaceholder is null)
        )
            ? []
            :
            [
                .. GrantsOf(manifest)
                    .Select(grant => new PartitionRule(
                        grant.Pattern,
                        grant.PartitionPlaceholder!.Value
                    ))
                    .Union(manifest.Rules),
            ];

    /// <summary>
    /// Returns the key declarations of an app that select a placeholder for partitioning.
    /// Declarations with the same pattern and placeholder are returned once.
    /// </summary>
    public static ImmutableArray<KeyPatternGrant> GrantsOf(AppManifest manifest) =>
        [
            .. manifest
                .Functions.SelectMany(function => function.Kvs)
                .Where(grant => grant.PartitionPlaceholder is not null)
                .DistinctBy(grant => (grant.Pattern, grant.PartitionPlaceholder)),
        ];
}

/// <summary>An earlier layout of an app. Its idempotency records stay where they are.</summary>
/// <param name="Partitions">The layout.</param>
/// <param name="EndedMs">Time at which the next layout took effect, in Unix milliseconds.</param>
internal readonly record struct FormerLayout(KeyPartitioner Partitions, long EndedMs)
{
    /// <summary>Rules of the layout that the current layout has changed or removed.</summary>
    public ImmutableArray<PartitionRule> Replaced { get; init; } = [];
}
