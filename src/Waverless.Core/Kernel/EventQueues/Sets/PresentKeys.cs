using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>Finds the keys of a set in all partitions of an app, without loading the parts.</summary>
/// <param name="engine">Reads the partitions, also those of other nodes.</param>
/// <param name="layout">Null if this node lacks the app.</param>
internal sealed class PresentKeys(IStorageEngine engine, KeyPartitioner? layout)
{
    private const int PageMax = 256;

    private KeyPartitioner Layout =>
        layout
        ?? throw new StorageException(
            StorageError.Unavailable,
            "The app is not deployed on this node, so its partitions are unknown."
        );

    /// <summary>Returns the keys of a set. The number is the value of the count key, or else -1.</summary>
    public async IAsyncEnumerable<(KvKey Key, SetMember Member, int Count)> OfSetAsync(
        KeySet set,
        KvKey anchor
    )
    {
        foreach (var key in set.NamedKeysOf(anchor))
        {
            if (await FindAsync(key, isKeysOnly: set.CountKey is null) is { } entry)
            {
                yield return (key, MemberOf(entry), KeySet.ParseCount(entry.Value.Span));
            }
        }

        if (set.Parts is not { } pattern)
        {
            yield break;
        }

        var prefix = set.KeyOf(pattern, anchor.Span, isPrefix: true);
        for (var partition = 0; partition < Layout.Count; partition++)
        {
            await foreach (var entry in ScanAsync(partition, prefix))
            {
                if (
                    pattern.Equals(set.PatternOf(entry.Key.Span))
                    && Layout.PartitionOf(entry.Key.Span) == partition
                )
                {
                    yield return (entry.Key, MemberOf(entry), -1);
                }
            }
        }
    }

    public async ValueTask<bool> ExistsAsync(KvKey key) =>
        await FindAsync(key, isKeysOnly: true) is not null;

    private static SetMember MemberOf(KvEntry entry) => new(entry.Number, entry.DeadlineMs);

    private async ValueTask<KvEntry?> FindAsync(KvKey key, bool isKeysOnly)
    {
        var range = KvRange.Prefix(key, limit: 1) with { IsKeysOnly = isKeysOnly };
        var page = await engine.ScanAsync(Layout.IdOf(key.Span), range, default, default);
        return page.Entries is [var first] && first.Key == key ? first : null;
    }

    private async IAsyncEnumerable<KvEntry> ScanAsync(int partition, KvKey prefix)
    {
        KvRange? next = KvRange.Prefix(prefix, PageMax) with { IsKeysOnly = true };
        while (next is { } range)
        {
            var page = await engine.ScanAsync(Layout.IdOf(partition), range, default, default);
            next = page.Next is { } key ? range.ContinueAt(key) : null;
            foreach (var entry in page.Entries)
            {
                yield return entry;
            }
        }
    }
}
