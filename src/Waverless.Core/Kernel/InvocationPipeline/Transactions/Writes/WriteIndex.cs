using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Transactions;

/// <summary>The last buffered write of each key, for lookups and scans. Not thread-safe.</summary>
internal sealed class WriteIndex
{
    private readonly SortedDictionary<KvKey, byte[]?> _written = new(KeyOrder.Instance);
    private readonly Invocation _call;
    private readonly bool _numbersWrites;

    // The written keys for range lookups, from the first lookup on. Can contain keys of failed events.
    private SortedSet<KvKey>? _ordered;

    // Each write has its own array, which gets a number when it is first read.
    private Dictionary<byte[], ulong>? _numbers;

    // The expiry of each write that has one.
    private Dictionary<byte[], long>? _deadlines;

    public WriteIndex(Commit buffered, int operations, Invocation call, bool numbersWrites)
    {
        _call = call;
        Add(buffered, operations, null);
        Savepoint = call.Batch is { } batch ? new(batch) : null;
        _numbersWrites = numbersWrites;
    }

    public IEnumerable<KvKey> Keys => _written.Keys;

    /// <summary>Null unless the run processes a batch of events.</summary>
    public BatchSavepoint? Savepoint { get; }

    /// <inheritdoc cref="CommitOrigin.KeyBaggage"/>
    public Dictionary<KvKey, Baggage>? KeyBaggage { get; private set; }

    /// <summary>Finds the last write of a key. The value of a deletion is null.</summary>
    public bool TryGetValue(KvKey key, out byte[]? value) => _written.TryGetValue(key, out value);

    /// <inheritdoc cref="BatchSavepoint.DropFailed"/>
    public void DropFailed(Commit buffered, List<Message>? messages) =>
        Savepoint?.DropFailed(buffered, _written, messages, KeyBaggage);

    /// <summary>Returns the written and deleted keys of a range, in the order of its scan.</summary>
    public IEnumerable<KvKey> WrittenIn(KvRange range)
    {
        if (_written is not { Count: > 0 } written)
        {
            return [];
        }

        _ordered ??= new(written.Keys, KeyOrder.Instance);
        var last = range.To.Utf8.IsEmpty ? _ordered.Max : range.To;
        if (KeyOrder.Instance.Compare(range.From, last) > 0)
        {
            return [];
        }

        var view = _ordered.GetViewBetween(range.From, last);
        return (range.Reverse ? view.Reverse() : view).Where(key =>
            key != range.To && written.ContainsKey(key)
        );
    }

    /// <summary>Combines a page of committed entries with the buffered writes.</summary>
    public KvPage Merge(List<KvEntry> committed, KvRange range, KvKey? next)
    {
        var merged = committed.Where(entry => !_written.ContainsKey(entry.Key)).ToList();
        var own = 0;
        foreach (var key in WrittenIn(range))
        {
            // One entry beyond the limit is the start of the next page.
            if (
                (next is { } end && Compare(key, end) >= 0)
                || (range.Limit > 0 && own > range.Limit)
            )
            {
                break;
            }

            if (_written[key] is { } value)
            {
                merged.Add(new KvEntry(key, value, NumberOf(value), DeadlineOf(value)));
                own++;
            }
        }

        merged.Sort((one, other) => Compare(one.Key, other.Key));
        if (range.Limit <= 0 || merged.Count <= range.Limit)
        {
            return new KvPage(merged, next);
        }

        next = merged[range.Limit].Key;
        merged.RemoveRange(range.Limit, merged.Count - range.Limit);
        return new KvPage(merged, next);

        // Compares two keys in the order of the scan.
        int Compare(KvKey one, KvKey other) =>
            range.Reverse
                ? KeyOrder.Instance.Compare(other, one)
                : KeyOrder.Instance.Compare(one, other);
    }

    public ulong NumberOf(byte[] value)
    {
        if (!_numbersWrites)
        {
            return 0;
        }

        _numbers ??= [];
        _numbers.TryAdd(value, OwnRevision.First + (ulong)_numbers.Count);
        return _numbers[value];
    }

    /// <summary>Returns the expiry time of a write, or 0. A lifetime can end later, by the commit.</summary>
    public long DeadlineOf(byte[] value) => _deadlines?.GetValueOrDefault(value) ?? 0;

    /// <summary>Adds the writes among the first operations of a batch.</summary>
    public void Add(Commit batch, int operations, Baggage? baggage)
    {
        var reader = batch.Read();
        while (operations-- > 0 && reader.TryRead(out var operation))
        {
            if (operation.Area == KeyArea.System)
            {
                continue;
            }

            if (operation.Tag.IsPut())
            {
                // ToArray would return the same array for all empty values.
                var value = new byte[operation.Value.Length];
                operation.Value.CopyTo(value);
                if (operation.Tag != CommitTag.Put)
                {
                    (_deadlines ??= [])[value] = DeadlineOf(operation);
                }

                Add(new KvKey(operation.Key.ToArray()), value, baggage);
            }
            else if (operation.Tag is CommitTag.Delete or CommitTag.DeleteIfRevision)
            {
                Add(new KvKey(operation.Key.ToArray()), null, baggage);
            }
        }
    }

    private long DeadlineOf(in CommitOperation put)
    {
        if (put.Tag == CommitTag.PutUntil)
        {
            return put.DeadlineMs;
        }

        var nowMs = _call.App!.Time.GetUtcNow().ToUnixTimeMilliseconds();
        return nowMs + Math.Min(put.DeadlineMs, long.MaxValue - nowMs);
    }

    private void Add(KvKey key, byte[]? value, Baggage? baggage)
    {
        Savepoint?.SavePrevious(key, _written, KeyBaggage);
        _written[key] = value;
        _ordered?.Add(key);
        KeyBaggage?.Remove(key);
        if (baggage is { } own)
        {
            (KeyBaggage ??= [])[key] = own;
        }
    }
}
