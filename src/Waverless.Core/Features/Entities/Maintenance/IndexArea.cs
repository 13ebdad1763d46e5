using Waverless.Apps;
using Waverless.Entities.Keys;
using Waverless.Entities.Storing;
using Waverless.Kv;

namespace Waverless.Entities.Maintenance;

/// <summary>The stored index keys of one key pattern. Finding them needs no entity type.</summary>
internal sealed class IndexArea
{
    private IndexArea(string prefix, KeyPattern pattern) => (Prefix, Pattern) = (prefix, pattern);

    /// <inheritdoc cref="EntityType{T}.Area"/>
    public string Prefix { get; }

    /// <summary>Pattern of the entities' keys.</summary>
    public KeyPattern Pattern { get; }

    public KvKey StateKey => Prefix + IndexKeys.State;

    public KvKey BuildKey => Prefix + IndexKeys.Build;

    /// <summary>Names of the indexes that have entries, including removed indexes.</summary>
    public List<string> Stored { get; } = [];

    /// <summary>Finds the areas in a range of index keys, with one scan per index.</summary>
    public static async ValueTask<List<IndexArea>> FindAsync(IEntityStore store, KvRange range)
    {
        var areas = new List<IndexArea>();
        while (await store.ScanAsync(range with { Limit = 1 }) is { Entries: [var first] } page)
        {
            var group = Add(areas, first.Key.ToString());
            if (page.Next is not { } next)
            {
                break;
            }

            var end = group is null ? next : KvRange.Prefix(group).To;
            range = range.ContinueAt(KeyOrder.Instance.Compare(end, next) > 0 ? end : next);
        }

        return areas;
    }

    public KvRange RangeOf(string index) => KvRange.Prefix($"{Prefix}{index}/");

    /// <summary>Adds the area and the index of a key.</summary>
    /// <returns>Prefix of the keys that would add nothing more. Null if there is none.</returns>
    private static string? Add(List<IndexArea> areas, string key)
    {
        // The first indexed value begins with one of the first two separators.
        var placeholder = Math.Max(0, key.IndexOf('*', StringComparison.Ordinal));
        var end = ((string[])["/=", "/-!", "/" + IndexKeys.Guards, "/" + IndexKeys.State])
            .Select(separator => key.IndexOf(separator, placeholder, StringComparison.Ordinal))
            .Where(at => at > placeholder)
            .DefaultIfEmpty()
            .Min();
        if (placeholder == 0 || end == 0)
        {
            return null;
        }

        if (key[end + 1] == '.')
        {
            var prefix = key[..(end + 1)];
            _ = GetOrAdd(areas, prefix);
            return key == prefix + IndexKeys.State ? null : prefix + IndexKeys.Guards;
        }

        var name = key.LastIndexOf('/', end - 1) + 1;
        if (name > placeholder)
        {
            GetOrAdd(areas, key[..name])?.Stored.Add(key[name..end]);
        }

        return key[..(end + 1)];
    }

    /// <summary>Returns the area with a prefix. Null if the prefix contains no valid pattern.</summary>
    public static IndexArea? GetOrAdd(List<IndexArea> areas, string prefix)
    {
        var area = areas.Find(known => known.Prefix == prefix);
        var text = prefix[IndexKeys.Prefix.Length..^1].Replace("*", "{}", StringComparison.Ordinal);
        if (area is null && KeyPattern.TryParse(text, out var pattern, out _))
        {
            areas.Add(area = new IndexArea(prefix, pattern));
        }

        return area;
    }
}
