using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Transactions;

/// <summary>
/// Contains the keys and ranges that one run of a function has read. They become conditions of the
/// run's commit, which takes effect only if the data has not changed since.
/// </summary>
internal sealed class ReadSet(FunctionAddress function)
{
    private readonly List<(KvKey From, KvKey To)> _ranges = [];

    // The dictionary is not created until a second key is recorded, because most runs read only one key.
    private Dictionary<KvKey, ReadMark>? _marks;
    private (KvKey Key, ReadMark Mark)? _only;

    /// <summary>Whether a further key or range may exceed a limit.</summary>
    public bool IsFull =>
        _marks?.Count >= TransactionLimits.ReadsMax || _ranges.Count >= TransactionLimits.RangesMax;

    private Dictionary<KvKey, ReadMark> Marks
    {
        get
        {
            if (_marks is null)
            {
                _marks = [];
                if (_only is { } only)
                {
                    _marks.Add(only.Key, only.Mark);
                }
            }

            return _marks;
        }
    }

    /// <summary>Records the state in which a read or a condition has found a key.</summary>
    /// <exception cref="InvocationRefusedException">The run has read too many keys.</exception>
    public void Record(KvKey key, ReadMark mark)
    {
        if (_marks is null && _only is null)
        {
            // Copy the key, because the caller may reuse its memory.
            _only = (new KvKey(key.Span.ToArray()), mark);
            return;
        }

        if (Marks.TryGetValue(key, out var known))
        {
            // If a key is read twice, keep the state from the first read. Replace only the state
            // Present, which just says that the key exists: the second read may also provide a
            // revision.
            if (known.Kind == ReadKind.Present)
            {
                Marks[key] = mark;
            }

            return;
        }

        if (Marks.Count == TransactionLimits.ReadsMax)
        {
            throw TooManyReads($"{TransactionLimits.ReadsMax} keys");
        }

        Marks.Add(new KvKey(key.Span.ToArray()), mark);
    }

    /// <summary>
    /// Records the state of a key that the run writes. The read limit is not checked, because the
    /// number of writes has its own limit.
    /// </summary>
    public void RecordWritten(KvKey key, ReadMark mark) => Marks.TryAdd(key, mark);

    /// <summary>
    /// Records that all keys in [from, to) were read. An empty <paramref name="to"/> means no upper
    /// limit.
    /// </summary>
    /// <exception cref="InvocationRefusedException">The run has read too many ranges.</exception>
    public void RecordRange(KvKey from, KvKey to)
    {
        for (var i = 0; i < _ranges.Count; i++)
        {
            var (knownFrom, knownTo) = _ranges[i];
            if (OverlapsOrAdjoins(from, knownTo) && OverlapsOrAdjoins(knownFrom, to))
            {
                _ranges[i] = (Earlier(knownFrom, from), Later(knownTo, to));
                return;
            }
        }

        if (_ranges.Count == TransactionLimits.RangesMax)
        {
            throw TooManyReads($"{TransactionLimits.RangesMax} ranges");
        }

        _ranges.Add((new KvKey(from.Span.ToArray()), new KvKey(to.Span.ToArray())));
    }

    /// <summary>
    /// Makes a commit conditional on the recorded keys and ranges being unchanged. Ranges are
    /// compared with their state at the revision number <paramref name="snapshot"/>.
    /// </summary>
    public void AppendTo(Commit commit, ulong snapshot)
    {
        if (_marks is null && _only is { } only)
        {
            Append(commit, only.Key, only.Mark);
        }

        foreach (var (key, mark) in _marks ?? [])
        {
            Append(commit, key, mark);
        }

        foreach (var (from, to) in _ranges)
        {
            commit.RequireRangeUnchanged(from.Span, to.Span, snapshot);
        }
    }

    /// <summary>Returns the key or range of a condition that <see cref="AppendTo"/> has added.</summary>
    /// <param name="fromEnd">Position of the condition, where 1 is the last one.</param>
    /// <returns>Null if the commit had the condition before.</returns>
    public KeyScope? Find(int fromEnd)
    {
        if (fromEnd <= _ranges.Count)
        {
            return new KeyScope(_ranges[^fromEnd].From, _ranges[^fromEnd].To);
        }

        var index = Marks.Count + _ranges.Count - fromEnd;
        return index < 0 ? null : new KeyScope(Marks.Keys.ElementAt(index));
    }

    /// <summary>
    /// Returns whether all recorded reads have the same results in a newer snapshot. Also returns false if
    /// a range is too long to compare.
    /// </summary>
    public async ValueTask<bool> MatchesAsync(
        IReadSnapshot old,
        IReadSnapshot newer,
        CancellationToken ct
    )
    {
        var discarded = new DiscardingBufferWriter();
        foreach (var (key, mark) in Marks)
        {
            var read = await newer.GetAsync(key, KeyArea.Data, discarded, ct);
            if (
                mark.Kind == ReadKind.Present
                    ? !read.Found
                    : mark != ReadMark.OfRead(read.Found, read.Number)
            )
            {
                return false;
            }
        }

        foreach (var (from, to) in _ranges)
        {
            var range = new KvRange(from, to, TransactionLimits.ReadsMax);
            var before = await old.ScanAsync(range, KeyArea.Data, ct);
            var after = await newer.ScanAsync(range, KeyArea.Data, ct);
            if (
                (before.Next ?? after.Next) is not null
                || !RevisionsOf(before).SequenceEqual(RevisionsOf(after))
            )
            {
                return false;
            }
        }

        return true;
    }

    private static IEnumerable<(KvKey, ulong)> RevisionsOf(KvPage page) =>
        page.Entries.Select(static entry => (entry.Key, entry.Number));

    /// <summary>Makes a commit conditional on one key still being in its recorded state.</summary>
    private static void Append(Commit commit, KvKey key, ReadMark mark)
    {
        switch (mark.Kind)
        {
            case ReadKind.Revision:
                commit.RequireRevision(key.Span, mark.Revision);
                break;
            case ReadKind.Absent:
                commit.RequireAbsent(key.Span);
                break;
            default:
                commit.RequirePresent(key.Span);
                break;
        }
    }

    private InvocationRefusedException TooManyReads(string bound) =>
        new(
            InvocationStatus.TooManyReads,
            $"'{function}' read more than {bound} in one run. Scan a single range, which can contain "
                + "any number of keys, or use 'isolation: snapshot'."
        );

    /// <summary>
    /// Returns whether a range that starts at <paramref name="from"/> overlaps or adjoins an earlier range
    /// that ends at <paramref name="end"/>.
    /// </summary>
    private static bool OverlapsOrAdjoins(KvKey from, KvKey end) =>
        end.Utf8.IsEmpty || KeyOrder.Instance.Compare(from, end) <= 0;

    private static KvKey Earlier(KvKey known, KvKey begin) =>
        KeyOrder.Instance.Compare(known, begin) <= 0 ? known : new KvKey(begin.Span.ToArray());

    private static KvKey Later(KvKey known, KvKey end) =>
        known.Utf8.IsEmpty || end.Utf8.IsEmpty ? default
        : KeyOrder.Instance.Compare(known, end) >= 0 ? known
        : new KvKey(end.Span.ToArray());
}
