using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Transactions;

/// <summary>
/// Contains the keys and ranges that one run of a function has read. They become conditions of the
/// run's commit, which takes effect only if the data has not changed since.
/// </summary>
/// <param name="run">The run that reads.</param>
/// <param name="bytesMax">Maximum size of the set.</param>
internal sealed class ReadSet(InvocationRun run, int bytesMax = int.MaxValue)
{
    // Estimated memory of an entry without its keys.
    private const int EntryBytes = 64;

    // The tables grow by doubling, and the commit has a condition for each entry.
    private const int Copies = 3;

    // Ranges are equal if they overlap or adjoin, so a lookup finds a range to merge with.
    private static readonly Comparer<(KvKey From, KvKey To)> ByPosition = Comparer<(
        KvKey From,
        KvKey To
    )>.Create(
        static (one, other) =>
        {
            if (!OverlapsOrAdjoins(other.From, one.To))
            {
                return -1;
            }

            return OverlapsOrAdjoins(one.From, other.To) ? 0 : 1;
        }
    );

    private SortedSet<(KvKey From, KvKey To)>? _ranges;

    // The dictionary is not created until a second key is recorded, because most runs read only one key.
    private Dictionary<KvKey, (ReadMark Mark, bool IsRequired)>? _marks;
    private (KvKey Key, ReadMark Mark, bool IsRequired)? _only;
    private int _bytes;
    private int _heldBytes;

    /// <summary>Whether the set has so many keys or ranges that they count as bulk input.</summary>
    public bool IsFull =>
        _marks?.Count >= TransactionLimits.BulkReads
        || _ranges?.Count >= TransactionLimits.BulkRanges;

    /// <summary>Whether the set omits the data that the function cannot write.</summary>
    public bool LacksInputs { get; private set; }

    /// <summary>Whether the set is too large even without the inputs, and omits further reads.</summary>
    public bool HasOverflowed => _bytes > bytesMax;

    /// <summary>Whether the run has scanned data that it cannot write, or has read many keys.</summary>
    public bool HasBulkInput =>
        LacksInputs
        || _marks?.Count >= TransactionLimits.BulkReads
        || Ranges.Any(range => IsInput(new(range.From, range.To)));

    private IEnumerable<(KvKey From, KvKey To)> Ranges =>
        _ranges ?? Enumerable.Empty<(KvKey, KvKey)>();

    private Dictionary<KvKey, (ReadMark Mark, bool IsRequired)> Marks
    {
        get
        {
            if (_marks is null)
            {
                _marks = [];
                if (_only is { } only)
                {
                    _marks.Add(only.Key, (only.Mark, only.IsRequired));
                }
            }

            return _marks;
        }
    }

    /// <summary>Records the state in which a read or a condition has found a key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="mark">Its state.</param>
    /// <param name="isRequired">Whether a batch has a condition on the key.</param>
    /// <exception cref="InvocationRefusedException">The run has read too many keys.</exception>
    public void Record(KvKey key, ReadMark mark, bool isRequired = false)
    {
        if (LacksInputs && (HasOverflowed || (!isRequired && IsInput(new(key)))))
        {
            return;
        }

        if (_marks is null && _only is null)
        {
            // Copy the key, because the caller may reuse its memory.
            _only = (new KvKey(key.Span.ToArray()), mark, isRequired);
            return;
        }

        ref var known = ref CollectionsMarshal.GetValueRefOrNullRef(Marks, key);
        if (!Unsafe.IsNullRef(ref known))
        {
            // If a key is read twice, keep the state from the first read. Replace only the state
            // Present, which just says that the key exists: the second read may also provide a
            // revision.
            known = (
                known.Mark.Kind == ReadKind.Present ? mark : known.Mark,
                known.IsRequired || isRequired
            );
            return;
        }

        Marks.Add(new KvKey(key.Span.ToArray()), (mark, isRequired));
        Grow(BytesOf(key));
    }

    /// <summary>Returns the recorded revision or absence of a key. Null if neither is recorded.</summary>
    public ReadMark? FindExact(KvKey key) =>
        _marks is not null
        && _marks.TryGetValue(key, out var known)
        && known.Mark.Kind != ReadKind.Present
            ? known.Mark
            : null;

    /// <summary>
    /// Records the state of a key that the run writes. The read limit is not checked, because the
    /// number of writes has its own limit.
    /// </summary>
    public void RecordWritten(KvKey key, ReadMark mark) => Marks.TryAdd(key, (mark, true));

    /// <summary>
    /// Records that all keys in [from, to) were read. An empty <paramref name="to"/> means no upper
    /// limit.
    /// </summary>
    /// <exception cref="InvocationRefusedException">The run has read too many ranges.</exception>
    public void RecordRange(KvKey from, KvKey to)
    {
        if (
            !OverlapsOrAdjoins(from, to)
            || (LacksInputs && (HasOverflowed || IsInput(new(from, to))))
        )
        {
            return;
        }

        _ranges ??= new(ByPosition);
        while (_ranges.TryGetValue((from, to), out var known))
        {
            _ranges.Remove(known);
            _bytes -= BytesOf(known.From, known.To);
            from = Earlier(known.From, from);
            to = Later(known.To, to);
        }

        _ranges.Add((new KvKey(from.Span.ToArray()), new KvKey(to.Span.ToArray())));
        Grow(BytesOf(from, to));
    }

    /// <summary>Returns whether the function cannot write any key of a scope.</summary>
    public bool IsInput(KeyScope scope)
    {
        if (
            run.Function.App.Manifest.HasTenants
            && TenantKeys.PrefixLength(scope.From.Span) is > 0 and var prefix
        )
        {
            var from = new KvKey(scope.From.Utf8[prefix..]);
            scope = scope.To is not { } end
                ? new KeyScope(from)
                : new KeyScope(
                    from,
                    new KvKey(
                        end.Span.StartsWith(scope.From.Span[..prefix])
                            ? end.Utf8[prefix..]
                            : default
                    )
                );
        }
        else if (
            run.Function.App.Manifest.HasTenants
            && scope.To is { } last
            && PatternRanges.Overlaps(PartitionRule.OfTenants.Pattern, new(scope.From, last, 0))
        )
        {
            // The range can have been merged with any range of the tenant.
            return false;
        }

        foreach (var grant in run.Function.Manifest.Kvs)
        {
            if (
                grant.CanWrite
                && (
                    scope.To is { } to
                        ? PatternRanges.Overlaps(grant.Pattern, new(scope.From, to, 0))
                        : grant.Pattern.Matches(scope.From.Span)
                )
            )
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Removes the reads of data that the function cannot write, except for conditions.</summary>
    public void DropInputs()
    {
        LacksInputs = true;
        _marks = Marks.Where(one => one.Value.IsRequired || !IsInput(new(one.Key))).ToDictionary();
        _ranges?.RemoveWhere(range => IsInput(new(range.From, range.To)));
        _bytes =
            _marks.Keys.Sum(key => BytesOf(key))
            + Ranges.Sum(range => BytesOf(range.From, range.To));
    }

    public InvocationRefusedException TooManyBytes() =>
        new(
            InvocationStatus.TooManyReads,
            $"'{run.Call.Address}' read more than {bytesMax} bytes of keys in one run. Scan a single range, "
                + "which can contain any number of keys, or use 'isolation: snapshot'."
        );

    /// <summary>
    /// Makes a commit conditional on the recorded keys and ranges being unchanged. Ranges are
    /// compared with their state at the revision number <paramref name="snapshot"/>.
    /// </summary>
    public void AppendTo(Commit commit, ulong snapshot)
    {
        if (_marks is not null)
        {
            foreach (var (key, (mark, _)) in _marks)
            {
                mark.AppendTo(commit, key);
            }
        }
        else if (_only is { } only)
        {
            only.Mark.AppendTo(commit, only.Key);
        }

        foreach (var (from, to) in Ranges)
        {
            commit.RequireRangeUnchanged(from.Span, to.Span, snapshot);
        }
    }

    /// <summary>Returns the key or range of a condition that <see cref="AppendTo"/> has added.</summary>
    /// <param name="fromEnd">Position of the condition, where 1 is the last one.</param>
    /// <returns>Null if the commit had the condition before.</returns>
    public KeyScope? Find(int fromEnd)
    {
        var ranges = _ranges?.Count ?? 0;
        if (fromEnd <= ranges)
        {
            var (from, to) = Ranges.ElementAt(ranges - fromEnd);
            return new KeyScope(from, to);
        }

        var index = Marks.Count + ranges - fromEnd;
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
        if (LacksInputs)
        {
            return false;
        }

        var discarded = new DiscardingBufferWriter();
        foreach (var (key, (mark, _)) in Marks)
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

        foreach (var (from, to) in Ranges)
        {
            var range = new KvRange(from, to, TransactionLimits.BulkReads);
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

    private static int BytesOf(KvKey from, KvKey to = default) =>
        EntryBytes + from.Span.Length + to.Span.Length;

    private void Grow(int bytes)
    {
        _bytes += bytes;
        if (_bytes > _heldBytes)
        {
            run.Hold((long)Copies * (_bytes - _heldBytes));
            _heldBytes = _bytes;
        }

        if (HasOverflowed && !LacksInputs)
        {
            DropInputs();
        }
    }

    private static IEnumerable<(KvKey, ulong)> RevisionsOf(KvPage page) =>
        page.Entries.Select(static entry => (entry.Key, entry.Number));

    /// <summary>
    /// Returns whether a range that starts at <paramref name="from"/> overlaps or adjoins an earlier range
    /// that ends at <paramref name="end"/>.
    /// </summary>
    private static bool OverlapsOrAdjoins(KvKey from, KvKey end) =>
        end.Utf8.IsEmpty || KeyOrder.Instance.Compare(from, end) <= 0;

    private static KvKey Earlier(KvKey known, KvKey begin) =>
        KeyOrder.Instance.Compare(known, begin) <= 0 ? known : begin;

    private static KvKey Later(KvKey known, KvKey end)
    {
        if (known.Utf8.IsEmpty || end.Utf8.IsEmpty)
        {
            return default;
        }

        return KeyOrder.Instance.Compare(known, end) >= 0 ? known : end;
    }
}
