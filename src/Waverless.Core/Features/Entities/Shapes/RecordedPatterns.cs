using System.Collections.Concurrent;
using System.Text;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Entities.Shapes;

/// <summary>Reads the patterns of entities from the keys of their records. Thread-safe.</summary>
/// <remarks>The records also name the types that only another host, or an earlier run, has used.</remarks>
internal sealed class RecordedPatterns(IStorageEngine engine) : IEntityPatterns
{
    private readonly ConcurrentDictionary<string, KeyPattern[]> _known = new(
        StringComparer.Ordinal
    );

    public async ValueTask<bool> MatchesAsync(string app, KvKey key, CancellationToken ct)
    {
        if (Matches(_known.GetValueOrDefault(app, []), key))
        {
            return true;
        }

        var current = await ReadAsync(app, ct);
        _known[app] = current;
        return Matches(current, key);
    }

    private static bool Matches(KeyPattern[] patterns, KvKey key) =>
        Array.Exists(patterns, pattern => pattern.Matches(key.Span));

    private async Task<KeyPattern[]> ReadAsync(string app, CancellationToken ct)
    {
        var prefix = ShapeRecords.KeyOfEntities(app, "");
        List<KeyPattern> patterns = [];
        for (KvRange? rest = KvRange.Prefix(prefix); rest is { } range; )
        {
            var page = await engine.ScanAsync(
                ShapeRecords.Partition,
                range,
                ReadOptions.System,
                ct
            );
            foreach (var entry in page.Entries)
            {
                patterns.Add(
                    KeyPattern.Parse(Encoding.UTF8.GetString(entry.Key.Span[prefix.Span.Length..]))
                );
            }

            rest = page.Next is { } next ? range.ContinueAt(next) : null;
        }

        return [.. patterns];
    }
}
