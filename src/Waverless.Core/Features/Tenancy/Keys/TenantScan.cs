using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Tenancy;

/// <summary>Reads a range as a tenant sees it: its private and named keys, and the shared keys.</summary>
/// <remarks>Reads run one after the other, because a transaction allows one read at a time.</remarks>
/// <param name="view">View of a caller that does not work across tenants.</param>
/// <param name="limits">Limits of a page.</param>
/// <param name="scan">Reads stored keys from the partition of a class.</param>
internal sealed class TenantScan(
    TenantView view,
    KvLimits limits,
    Func<KeyClass, KvRange, ValueTask<KvPage>> scan
)
{
    /// <summary>
    /// Whether the named keys of all tenants in the partition are returned. These have one index state, so
    /// its checks need them all. Queries add their own filter.
    /// </summary>
    public bool IsOfEntities { get; init; }

    /// <summary>Throws if a caller without a tenant scans for keys that only tenants have.</summary>
    public static void DemandVisible(TenantView view, KvRange range)
    {
        if (
            view.Caller.Key is null
            && !view.Classes.Rules.Any(rule =>
                (view.Caller.IsAcross || KeyClasses.Of(rule) == KeyClass.Shared)
                && (Covers(rule.Pattern.LiteralPrefix, range) || Covers(IndexPrefixOf(rule), range))
            )
        )
        {
            throw view.Refusal(view.NeedsTenant($"The range from '{range.From}'"));
        }
    }

    /// <summary>Throws if code across tenants scans for private keys without their prefix.</summary>
    public static void DemandStored(TenantView view, KvRange range)
    {
        if (
            view is { Caller.IsAcross: true, AcceptsStored: false }
            && !IsEmpty(range)
            && view.Classes.Rules.Append(PartitionRule.OfTenants)
                .SelectMany(rule =>
                    new[] { rule.Pattern.LiteralPrefix.ToArray(), IndexPrefixOf(rule) }
                )
                .All(prefix => IsEmpty(Intersect(range, KvRange.Prefix(new(prefix)))))
        )
        {
            throw view.Refusal(view.NeedsTenant($"The range from '{range.From}'"));
        }
    }

    /// <summary>Reads a page. The page is empty only if it is the last.</summary>
    public async ValueTask<KvPage> ReadAsync(KvRange range)
    {
        DemandVisible(view, range);
        var (entries, next, sign) = (new List<KvEntry>(), default(KvKey?), range.Reverse ? -1 : 1);
        int Compare(KvKey one, KvKey other) => sign * KeyOrder.Instance.Compare(one, other);
        var parts = Split(range);
        foreach (var (kind, part) in parts)
        {
            var end = await ReadAsync(kind, part, entries);
            next = next is null || (end is { } key && Compare(key, next.Value) < 0) ? end : next;
        }

        if (parts.Count > 1)
        {
            entries.RemoveAll(entry => next is { } end && Compare(entry.Key, end) >= 0);
            entries.Sort((one, other) => Compare(one.Key, other.Key));
        }

        var (limit, bytes) = (LimitOf(range), 0L);
        for (var at = 0; at < entries.Count; at++)
        {
            bytes += entries[at].Key.Span.Length + entries[at].Value.Length;
            if (at == limit || (at > 0 && bytes > limits.PageBytesMax))
            {
                return new(entries[..at], entries[at].Key);
            }
        }

        return new(entries, next);
    }

    private static bool IsEmpty(KvRange range) =>
        !range.To.Span.IsEmpty && KeyOrder.Instance.Compare(range.From, range.To) >= 0;

    private static bool Covers(ReadOnlySpan<byte> prefix, KvRange range) =>
        KeyPrefix.Covers(prefix, range.From.Span, range.To.Span);

    private static byte[] IndexPrefixOf(PartitionRule rule) =>
        [.. "~index/"u8, .. rule.Pattern.LiteralPrefix];

    /// <summary>Returns the stored ranges. Those of one class do not overlap.</summary>
    private List<(KeyClass Kind, KvRange Range)> Split(KvRange range)
    {
        var parts = new List<(KeyClass Kind, KvRange Range)>();
        foreach (var rule in view.Classes.Rules)
        {
            if (KeyClasses.Of(rule) == KeyClass.Shared || view.Caller.Key is not null)
            {
                Add(KeyClasses.Of(rule), PrefixOf(rule));
                Add(KeyClasses.Of(rule), IndexPrefixOf(rule));
            }
        }

        if (view.Caller.Key is not null)
        {
            var to = range.To.Span.IsEmpty
                ? KvRange.Prefix(new(view.Prefix)).To
                : view.Prefixed(range.To);
            parts.Add((KeyClass.Private, range with { From = view.Prefixed(range.From), To = to }));
        }

        return parts;

        // Two prefixes are either disjoint, or one contains the other.
        void Add(KeyClass kind, byte[] prefix)
        {
            var part = Intersect(range, KvRange.Prefix(new(prefix)));
            if (
                !IsEmpty(part)
                && !parts.Exists(known =>
                    known.Kind == kind && Intersect(part, known.Range) == part
                )
            )
            {
                parts.RemoveAll(known => known.Kind == kind && Covers(prefix, known.Range));
                parts.Add((kind, part));
            }
        }
    }

    private static KvRange Intersect(KvRange range, KvRange other) =>
        range with
        {
            From = KeyOrder.Instance.Compare(range.From, other.From) < 0 ? other.From : range.From,
            To =
                range.To.Span.IsEmpty
                || (!other.To.Span.IsEmpty && KeyOrder.Instance.Compare(other.To, range.To) < 0)
                    ? other.To
                    : range.To,
        };

    private int LimitOf(KvRange range) =>
        Math.Min(range.Limit > 0 ? range.Limit : int.MaxValue, limits.PageEntriesMax);

    private byte[] PrefixOf(PartitionRule rule) =>
        rule.Placeholder == 0 && !IsOfEntities
            ?
            [
                .. rule.Pattern.LiteralPrefix,
                .. view.Prefix.AsSpan(TenantKeys.Prefix.Length..^1),
                .. rule
                    .Pattern.Tokens.Skip(rule.Pattern.LiteralPrefix.IsEmpty ? 1 : 2)
                    .Take(1)
                    .SelectMany(token => token.Literal),
            ]
            : rule.Pattern.LiteralPrefix.ToArray();

    /// <summary>Adds the first visible entries of a range. Returns the next visible key, or null.</summary>
    private async ValueTask<KvKey?> ReadAsync(KeyClass kind, KvRange range, List<KvEntry> into)
    {
        var (before, limit, bytes) = (into.Count, LimitOf(range), 0L);
        bool IsFull() => into.Count - before >= limit || bytes >= limits.PageBytesMax;
        while (true)
        {
            var page = await scan(kind, range);
            foreach (var entry in page.Entries)
            {
                if (ToLocal(kind, entry.Key) is not { } key)
                {
                    continue;
                }

                if (IsFull())
                {
                    return key;
                }

                into.Add(entry with { Key = key });
                bytes += key.Span.Length + entry.Value.Length;
            }

            if (page.Next is not { } next)
            {
                return default;
            }

            // Neither the size of a page nor its next key may depend on the keys of other tenants.
            if (IsFull() && ToLocal(kind, next) is { } visible)
            {
                return visible;
            }

            range = range.ContinueAt(next) with { Limit = int.CreateSaturating(2L * range.Limit) };
        }
    }

    private KvKey? ToLocal(KeyClass kind, KvKey stored) =>
        view.Classes.Of(kind == KeyClass.Private ? TenantKeys.Local(stored.Span) : stored.Span)
        != kind
            ? default(KvKey?)
        : kind == KeyClass.Named
        && IsOfEntities
        && view.Layouts.Stored.PartitionOf(stored.Span) == view.PartitionOf(kind).Number
            ? stored
        : view.ToLocal(stored);
}
