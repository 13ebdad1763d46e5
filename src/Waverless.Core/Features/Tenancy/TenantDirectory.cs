using System.Text;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Kv;

namespace Waverless.Tenancy;

/// <summary>Finds the tenants that have keys. Results are in normal form and in ordinal order.</summary>
/// <remarks>A scan skips the keys that have the same text up to their tenant.</remarks>
internal static class TenantDirectory
{
    private const int PageMin = 8;
    private const int PageMax = 1_024;

    /// <summary>Returns the tenants of apps. Apps without tenants are not read.</summary>
    /// <exception cref="StorageException">A partition cannot be read.</exception>
    public static async ValueTask<SortedSet<string>> ListAsync(
        IStorageEngine engine,
        IEnumerable<DeployedApp> apps,
        CancellationToken ct
    )
    {
        var all = new SortedSet<string>(StringComparer.Ordinal);
        await Concurrently.ForEachAsync(
            from app in apps
            where app.Manifest.Tenancy is not null
            let layout = app.Partitions
            from number in Enumerable.Range(0, layout.Count)
            select (Id: layout.IdOf(number), app.Declared.Rules),
            async partition =>
            {
                var found = await ListAsync(
                    partition.Rules,
                    range => engine.ScanAsync(partition.Id, range, default, ct)
                );
                lock (all)
                {
                    all.UnionWith(found);
                }
            }
        );
        return all;
    }

    /// <summary>Returns the tenants of one partition.</summary>
    /// <param name="rules">Rules of the keys, including the rule that finds private keys.</param>
    /// <param name="scan">Reads stored keys. <see cref="OwnedScan"/> omits copies of moving keys.</param>
    public static async ValueTask<SortedSet<string>> ListAsync(
        IEnumerable<PartitionRule> rules,
        Func<KvRange, ValueTask<KvPage>> scan
    )
    {
        var found = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var rule in rules)
        {
            KvRange? rest = KvRange.Prefix(new(rule.Pattern.LiteralPrefix.ToArray()), PageMin);
            while (rest is { } range)
            {
                var page = await scan(range);
                var known = default(KvKey?);
                foreach (var entry in page.Entries)
                {
                    known = Add(found, rule, entry.Key);
                }

                rest =
                    page.Next is not { } next ? null
                    : known is { } prefix && next.Span.StartsWith(prefix.Span)
                        ? new KvRange(KvRange.Prefix(prefix).To, range.To, PageMin)
                    : new KvRange(next, range.To, Math.Min(2 * range.Limit, PageMax));
            }
        }

        // Keys from before the app had tenants can contain any text.
        found.RemoveWhere(tenant =>
            PartitionKeyText.Display(tenant) is var id
            && (TenantIds.FindError(id) is not null || PartitionKeyText.Encode(id) != tenant)
        );
        return found;
    }

    /// <summary>Reads the stored keys of a tenant, including the keys of indexes.</summary>
    /// <param name="rules">Assigns keys to tenants.</param>
    /// <param name="tenant">The tenant in normal form.</param>
    /// <param name="scan">Reads the stored keys of the tenant's partition.</param>
    public static async IAsyncEnumerable<KvEntry> ReadAsync(
        KeyPartitioner rules,
        string tenant,
        Func<KvRange, ValueTask<KvPage>> scan
    )
    {
        var prefixes = rules
            .Rules.Select(rule => PrefixOf(rule, tenant))
            .Concat(rules.Rules.Length > 1 ? [DerivedKeys.Prefix] : [])
            .Distinct()
            .ToList();
        foreach (
            var prefix in prefixes.Where(one =>
                prefixes.Count(other => one.StartsWith(other, StringComparison.Ordinal)) == 1
            )
        )
        {
            for (KvRange? rest = KvRange.Prefix(prefix); rest is { } range; )
            {
                var page = await scan(range);
                foreach (
                    var entry in page.Entries.Where(one =>
                        Ascii.Equals(rules.ValueIn(one.Key.Span), tenant)
                    )
                )
                {
                    yield return entry;
                }

                rest = page.Next is { } next ? range.ContinueAt(next) : null;
            }
        }
    }

    private static string PrefixOf(PartitionRule rule, string tenant) =>
        Encoding.UTF8.GetString(rule.Pattern.LiteralPrefix)
        + (rule.Placeholder == 0 ? tenant + rule.Split().After.Split('{')[0] : "");

    /// <summary>Adds the tenant of a key. Returns a prefix that only its keys have, or null.</summary>
    private static KvKey? Add(SortedSet<string> found, PartitionRule rule, KvKey key)
    {
        if (!rule.Pattern.TryCapture(key.Span, rule.Placeholder, out var value))
        {
            return default;
        }

        found.Add(Encoding.UTF8.GetString(key.Span[value]));
        var end = value.End.Value + KeyPatternMatcher.SegmentLength(key.Span[value.End..], default);
        return end < key.Span.Length ? new KvKey(key.Utf8[..(end + 1)]) : default(KvKey?);
    }
}
