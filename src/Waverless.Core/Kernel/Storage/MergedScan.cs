using Waverless.Apps;
using Waverless.Concurrency;

namespace Waverless.Kv;

/// <summary>Reads one range from several partitions in parallel, and returns its entries in order.</summary>
/// <remarks>
/// The scan starts with small pages, and reads larger ones from the partitions whose entries it returns.
/// </remarks>
internal sealed class MergedScan
{
    /// <summary>
    /// Maximum size of the buffered entries. Each partition can exceed its share by one entry.
    /// </summary>
    public const int BufferBytesMax = 32 * 1024 * 1024;

    private const int PageEntriesMax = 1_000;
    private const int PageBytesMax = 4 * 1024 * 1024;

    private readonly Source[] _sources;
    private readonly PriorityQueue<Source, KvKey> _heads;
    private bool _isStarted;

    /// <param name="range">The range. Its limit is the expected number of entries.</param>
    /// <param name="scans">For each partition, a function that reads a page.</param>
    public MergedScan(KvRange range, IReadOnlyList<Func<KvRange, ValueTask<KvPage>>> scans)
    {
        var expected = Math.Clamp(range.Limit, 1, PageEntriesMax);
        var first = range with { Limit = Math.Min(expected, (2 * expected / scans.Count) + 2) };
        var sign = range.Reverse ? -1 : 1;
        _sources = [.. scans.Select(scan => new Source(scan, first, BufferBytesMax / scans.Count))];
        _heads = new(
            Comparer<KvKey>.Create((left, right) => sign * KeyOrder.Instance.Compare(left, right))
        );
    }

    /// <summary>Reads the first page of a range from some partitions of a layout.</summary>
    public static ValueTask<KvPage> ReadPageAsync(
        KeyPartitioner layout,
        int[] partitions,
        KvRange range,
        KvLimits limits,
        Func<int, KvRange, ValueTask<KvPage>> scan
    )
    {
        var limit = Math.Min(range.Limit > 0 ? range.Limit : int.MaxValue, limits.PageEntriesMax);
        var scans = Array.ConvertAll<int, Func<KvRange, ValueTask<KvPage>>>(
            partitions,
            number =>
                new OwnedScan(layout, number, page => scan(number, page))
                {
                    IsMerged = true,
                }.ReadAsync
        );
        return scans is [var only]
            ? only(range)
            : new MergedScan(range with { Limit = limit }, scans).ReadAsync(
                limit,
                limits.PageBytesMax
            );
    }

    /// <summary>Reads the next page. The page is empty only if it is the last.</summary>
    public async ValueTask<KvPage> ReadAsync(
        int entriesMax = PageEntriesMax,
        int bytesMax = PageBytesMax
    )
    {
        var (entries, bytes) = (new List<KvEntry>(), 0L);
        while (!_isStarted || _heads.Count > 0)
        {
            if (!_heads.TryPeek(out var source, out var key) || source.Entries.Count == 0)
            {
                await LoadAsync();
                continue;
            }

            bytes += SizeOf(source.Entries.Peek());
            if (entries.Count > 0 && (entries.Count >= entriesMax || bytes > bytesMax))
            {
                return new KvPage(entries, key);
            }

            entries.Add(source.Entries.Dequeue());
            AddHead(_heads.Dequeue());
        }

        return new KvPage(entries, null);
    }

    private static int SizeOf(KvEntry entry) => entry.Key.Span.Length + entry.Value.Length;

    private async ValueTask LoadAsync()
    {
        // Loading all buffers that are half empty avoids one round trip for each partition.
        await Concurrently.ForEachAsync(
            _sources.Where(source => source.IsLow),
            static source => source.LoadAsync()
        );
        _isStarted = true;
        _heads.Clear();
        Array.ForEach(_sources, AddHead);
    }

    private void AddHead(Source source)
    {
        if ((source.Entries.TryPeek(out var first) ? first.Key : source.Next) is { } key)
        {
            _heads.Enqueue(source, key);
        }
    }

    private sealed class Source(Func<KvRange, ValueTask<KvPage>> scan, KvRange first, int bytesMax)
    {
        private KvRange? _remaining = first;
        private int _loaded;

        public Queue<KvEntry> Entries { get; } = new();

        /// <summary>First key after the buffered entries. Null if there is none.</summary>
        public KvKey? Next { get; private set; }

        public bool IsLow => _remaining is not null && 2 * Entries.Count <= _loaded;

        public async Task LoadAsync()
        {
            var range = _remaining!.Value;
            var page = await scan(range);
            var bytes = Entries.Sum(SizeOf);
            var limit = Math.Min(2 * range.Limit, PageEntriesMax);
            Next = page.Next;
            foreach (var entry in page.Entries)
            {
                if (bytes >= bytesMax)
                {
                    (Next, limit) = (entry.Key, Entries.Count);
                    break;
                }

                Entries.Enqueue(entry);
                bytes += SizeOf(entry);
            }

            _loaded = Entries.Count;
            _remaining = Next is { } next ? range.ContinueAt(next) with { Limit = limit } : null;
        }
    }
}
