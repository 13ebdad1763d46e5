using System.Collections.Immutable;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Tenancy;

/// <summary>The owner of a key in an app with tenants.</summary>
internal enum KeyClass
{
    /// <summary>Each tenant has its own key of this name, stored under the tenant's prefix.</summary>
    Private,

    /// <summary>The key contains its tenant as the partition key, and is stored as it is.</summary>
    Named,

    /// <summary>The key has no tenant, and is stored as it is in partition 0.</summary>
    Shared,
}

/// <summary>Finds the <see cref="KeyClass"/> of keys without a tenant's prefix. Immutable.</summary>
internal sealed class KeyClasses
{
    public KeyClasses(IEnumerable<KeyPattern> shared, IEnumerable<PartitionRule> rules)
    {
        Shared = [.. shared];
        Named =
        [
            .. rules.Where(rule =>
                rule != PartitionRule.OfTenants && !DerivedKeys.Contains(rule.Pattern.LiteralPrefix)
            ),
        ];
        Rules = [.. Shared.Select(pattern => new PartitionRule(pattern, -1)), .. Named];
    }

    public ImmutableArray<KeyPattern> Shared { get; }

    public ImmutableArray<PartitionRule> Named { get; }

    /// <summary>The patterns of all keys that are not private. Shared ones have the placeholder -1.</summary>
    public ImmutableArray<PartitionRule> Rules { get; }

    /// <summary>Returns null for an app without tenants.</summary>
    public static KeyClasses? Of(AppManifest app) =>
        app.Tenancy is { } tenancy ? new(tenancy.Shared, KeyPartitioner.RulesOf(app)) : null;

    public static KeyClass Of(PartitionRule rule) =>
        rule.Placeholder < 0 ? KeyClass.Shared : KeyClass.Named;

    /// <summary>Returns the class of a key. Index keys have the class of their entities.</summary>
    public KeyClass Of(ReadOnlySpan<byte> key)
    {
        if (!Rules.IsEmpty && DerivedKeys.Contains(key))
        {
            key = DerivedKeys.IsPerPartition(key) ? SampleOfArea(key) : DerivedKeys.SourceOf(key);
        }

        foreach (var rule in Rules)
        {
            if (rule.Pattern.Matches(key))
            {
                return Of(rule);
            }
        }

        return KeyClass.Private;
    }

    /// <summary>Returns the class of all keys of a pattern. Null if they differ.</summary>
    public KeyClass? Of(KeyPattern pattern)
    {
        KeyClass? found = KeyClass.Private;
        foreach (var rule in Rules)
        {
            var other = rule.Pattern.LiteralPrefix;
            if (other.StartsWith(pattern.LiteralPrefix) || pattern.LiteralPrefix.StartsWith(other))
            {
                if (rule.Covers(pattern))
                {
                    return Of(rule);
                }

                found = rule.Pattern.Intersects(pattern) ? null : found;
            }
        }

        return found;
    }

    /// <summary>Returns whether a stored key has the form in which tenants find it.</summary>
    public bool IsReachable(ReadOnlySpan<byte> stored) =>
        PartitionRule.OfTenants.Pattern.Matches(stored)
            ? Of(TenantKeys.Local(stored)) == KeyClass.Private
            : Of(stored) != KeyClass.Private;

    /// <summary>Returns the key of an entity that an index state or a guard belongs to.</summary>
    private static byte[] SampleOfArea(ReadOnlySpan<byte> key)
    {
        var sample = key[DerivedKeys.Prefix.Length..key.LastIndexOf("/."u8)].ToArray();
        sample.AsSpan().Replace((byte)'*', (byte)'-');
        return sample;
    }
}
