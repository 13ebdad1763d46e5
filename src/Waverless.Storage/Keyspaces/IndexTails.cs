using Waverless.Kv;

namespace Waverless.Storage.Keyspaces;

/// <summary>Keeps the last records of the index lists that were read, and follows all writes.</summary>
/// <remarks>
/// A cursor visits each tombstone, and most entries of some lists are soon deleted. A tail lacks no stored
/// record, but can have those of a write in progress. Thread-safe.
/// </remarks>
/// <param name="keyspace">The current state.</param>
/// <param name="listBytesOf">Returns the length of a key's list prefix. 0 if the key is in no list.</param>
internal sealed class IndexTails(IKeyspaceView keyspace, Func<ReadOnlySpan<byte>, int> listBytesOf)
{
    private const int KeptLists = 256;
    private const int KeptRecords = 256;

    private static readonly Comparer<byte[]> Order = Comparer<byte[]>.Create(
        static (one, other) => one.AsSpan().SequenceCompareTo(other)
    );

    private readonly Lock _lock = new();
    private readonly Dictionary<KvKey, Tail> _tails = [];
    private readonly List<RecordBatch> _writing = [];

    public void BeginWrite(RecordBatch batch)
    {
        lock (_lock)
        {
            _writing.Add(batch);
        }
    }

    public void EndWrite(RecordBatch batch, bool isWritten)
    {
        lock (_lock)
        {
            _writing.Remove(batch);
            if (!isWritten)
            {
                _tails.Clear();
            }

            Apply(batch, isWritten);
        }
    }

    /// <summary>Returns the last records in [from, to), last first. Null if a cursor is needed.</summary>
    public List<KeyValuePair<byte[], byte[]>>? ReadLast(byte[] from, byte[] to, int count)
    {
        var list = new KvKey(from.AsMemory(0, listBytesOf(from)));
        if (list.Span.IsEmpty || !to.AsSpan().StartsWith(list.Span) || count > KeptRecords)
        {
            return null;
        }

        Load(list);
        lock (_lock)
        {
            if (_tails.GetValueOrDefault(list) is not { Missed: null } tail)
            {
                return null;
            }

            // The caller may already have seen another record of these batches.
            _writing.ForEach(batch => Apply(batch, isWritten: false));
            var found = tail
                .Records.Reverse()
                .SkipWhile(record => Order.Compare(record.Key, to) >= 0)
                .TakeWhile(record => Order.Compare(record.Key, from) >= 0)
                .Take(count)
                .ToList();
            return found.Count == count || Order.Compare(tail.Floor, from) < 0 ? found : null;
        }
    }

    private void Load(KvKey list)
    {
        Tail loading;
        lock (_lock)
        {
            if (
                _tails.GetValueOrDefault(list)
                is { Floor: [] }
                    or { Records.Count: > KeptRecords / 2 }
            )
            {
                return;
            }

            if (_tails.Count == KeptLists)
            {
                _tails.Clear();
            }

            _tails[list] = loading = new() { Missed = [] };
        }

        Tail? loaded = null;
        try
        {
            loaded = Scan(list);
        }
        finally
        {
            lock (_lock)
            {
                if (
                    _tails.GetValueOrDefault(list) == loading
                    && _tails.Remove(list)
                    && loaded is not null
                )
                {
                    loading.Missed.ForEach(change => loaded.Set(change.Key, change.Value));
                    _tails[list] = loaded;
                }
            }
        }
    }

    private Tail Scan(KvKey list)
    {
        var tail = new Tail();
        using var cursor = keyspace.OpenCursor(list.Span, KvRange.Prefix(list).To.Span);
        for (
            var found = cursor.MoveToLast();
            found;
            found = tail.Floor is [] && cursor.MovePrevious()
        )
        {
            tail.Set(cursor.Key.ToArray(), cursor.Value.ToArray());
        }

        return tail;
    }

    private void Apply(RecordBatch batch, bool isWritten)
    {
        for (var record = batch.Read(); _tails.Count > 0 && record.MoveNext(); )
        {
            var isPut = record.Kind == BatchTag.Put;
            if (record.Kind == BatchTag.DeleteRange && isWritten)
            {
                Forget(record.Key, record.Value);
            }
            else if (
                (isPut || isWritten)
                && listBytesOf(record.Key) is > 0 and var bytes
                && _tails.TryGetValue(new(record.Key[..bytes].ToArray()), out var tail)
            )
            {
                tail.Set(record.Key.ToArray(), isPut ? record.Value.ToArray() : null);
            }
        }
    }

    private void Forget(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        foreach (var list in _tails.Keys)
        {
            if (
                list.Span.SequenceCompareTo(to) < 0
                && (list.Span.SequenceCompareTo(from) >= 0 || from.StartsWith(list.Span))
            )
            {
                _tails.Remove(list);
            }
        }
    }

    private sealed class Tail
    {
        /// <summary>All records of the list above <see cref="Floor"/>.</summary>
        public SortedList<byte[], byte[]> Records { get; } = new(Order);

        public byte[] Floor { get; private set; } = [];

        /// <summary>The changes during the scan of the list. Null after the scan.</summary>
        public List<(byte[] Key, byte[]? Value)>? Missed { get; init; }

        public void Set(byte[] key, byte[]? value)
        {
            if (Missed is not null)
            {
                Missed.Add((key, value));
            }
            else if (value is null)
            {
                Records.Remove(key);
            }
            else if (Order.Compare(key, Floor) > 0)
            {
                Records[key] = value;
                if (Records.Count > KeptRecords)
                {
                    Floor = Records.GetKeyAtIndex(0);
                    Records.RemoveAt(0);
                }
            }
        }
    }
}
