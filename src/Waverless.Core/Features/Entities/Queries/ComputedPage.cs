using Waverless.Kv;

namespace Waverless.Entities.Queries;

/// <summary>Selects the first page of a scan from entries that arrive in any order.</summary>
internal sealed class ComputedPage
{
    /// <summary>Maximum size of the keys and values of a page. A page has at least one entry.</summary>
    public const int BytesMax = 32 * 1024 * 1024;

    private readonly int _limit;
    private readonly int _bytesMax;
    private readonly Comparer<KvKey> _lastFirst;
    private readonly PriorityQueue<KvEntry, KvKey> _entries;
    private long _bytes;

    // The first key that does not fit into the page.
    private KvKey? _next;

    public ComputedPage(int limit, bool isReversed, int bytesMax = BytesMax)
    {
        var sign = isReversed ? 1 : -1;
        (_limit, _bytesMax) = (limit, bytesMax);
        _lastFirst = Comparer<KvKey>.Create(
            (left, right) => sign * KeyOrder.Instance.Compare(left, right)
        );
        _entries = new PriorityQueue<KvEntry, KvKey>(_lastFirst);
    }

    public void Add(KvEntry entry)
    {
        if (_next is { } next && _lastFirst.Compare(entry.Key, next) <= 0)
        {
            return;
        }

        // The value can be a slice that would keep a whole scanned page in memory.
        _entries.Enqueue(entry with { Value = entry.Value.ToArray() }, entry.Key);
        _bytes += SizeOf(entry);
        while (_entries.Count > _limit || (_bytes > _bytesMax && _entries.Count > 1))
        {
            var last = _entries.Dequeue();
            _bytes -= SizeOf(last);
            _next = last.Key;
        }
    }

    public KvPage Finish()
    {
        var entries = new KvEntry[_entries.Count];
        for (var at = entries.Length - 1; at >= 0; at--)
        {
            entries[at] = _entries.Dequeue();
        }

        return new KvPage(entries, _next);
    }

    private static int SizeOf(in KvEntry entry) => entry.Key.Span.Length + entry.Value.Length;
}
