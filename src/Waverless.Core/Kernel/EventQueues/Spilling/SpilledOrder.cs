using Waverless.Binary;

namespace Waverless.Events;

/// <summary>
/// Records which shares have spilled events with an ordering key, so that an event with another fairness key
/// or priority does not overtake them. Not thread-safe.
/// </summary>
/// <remarks>
/// Nothing is recorded while the ordering key determines the share of every event. When that ends, the lane
/// reads the events that are already spilled once.
/// </remarks>
internal sealed class SpilledOrder(HashSet<SpilledRange> ranges)
{
    private readonly List<SpilledRange?> _byTag = [];
    private readonly Stack<int> _freeTags = new();
    private KeyHashTable? _table;
    private Kind? _unrecordedKind;
    private bool _isRecording;

    private enum Kind
    {
        WithoutKey,
        ByPartitionKey,
        Other,
    }

    /// <summary>The spilled events, all of normal priority, that remain to be read. Null for none.</summary>
    public (CommitOrder From, CommitOrder Last)? Unrecorded { get; set; }

    /// <summary>Records that an event is only on disk.</summary>
    public void Add(SpilledRange range, PendingEvent pending)
    {
        if (!pending.IsOrdered)
        {
            return;
        }

        var kind = KindOf(pending);
        if (!_isRecording && kind != Kind.Other && kind == (_unrecordedKind ??= kind))
        {
            return;
        }

        BeginRecording();
        if (range.Tag == 0)
        {
            if (!_freeTags.TryPop(out var tag))
            {
                _byTag.Add(null);
                tag = _byTag.Count;
            }

            (range.Tag, _byTag[tag - 1]) = (tag, range);
        }

        (_table ??= new()).Add(FrozenHash.Of(pending.OrderingKey.Span), range.Tag);
    }

    public void Remove(SpilledRange range, PendingEvent pending)
    {
        var isUnrecorded =
            Unrecorded is var (from, last)
            && pending.Order >= from
            && pending.Order <= last
            && IsOfUnrecordedKind(pending);
        if (range.Tag != 0 && pending.IsOrdered && !isUnrecorded)
        {
            _table!.Remove(FrozenHash.Of(pending.OrderingKey.Span), range.Tag);
        }
    }

    public bool IsOfUnrecordedKind(PendingEvent pending) => KindOf(pending) == _unrecordedKind;

    /// <summary>Called after a range has left the lane.</summary>
    public void Remove(SpilledRange range)
    {
        if (range.Tag != 0)
        {
            _byTag[range.Tag - 1] = null;
            _freeTags.Push(range.Tag);
        }

        if (ranges.Count == 0)
        {
            (_table, _unrecordedKind, _isRecording, Unrecorded) = (null, null, false, null);
        }
    }

    /// <summary>Returns whether another share can have an earlier event with the same ordering key.</summary>
    public bool MayOvertake(PendingEvent pending)
    {
        if (_unrecordedKind is not null && !IsOfUnrecordedKind(pending))
        {
            BeginRecording();
            if (Unrecorded?.From <= pending.Order)
            {
                return true;
            }
        }

        return HasRecorded(pending);
    }

    /// <summary>
    /// Returns whether an earlier event with the same ordering key is recorded. For an event in memory,
    /// only other shares count. Addressed messages are always recorded.
    /// </summary>
    public bool HasRecorded(PendingEvent pending) =>
        _table?.Any(
            FrozenHash.Of(pending.OrderingKey.Span),
            (Ranges: _byTag, Event: pending),
            static (state, tag) =>
                state.Ranges[tag - 1] is { } range
                && range.Share != state.Event.Share
                && range.From <= state.Event.Order
        ) == true;

    private static Kind KindOf(PendingEvent pending)
    {
        var record = pending.Record;
        var scope = record.Kind.IsKeyChange() ? record.PartitionKey : pending.OrderScope;
        return pending.Position.Priority != EventPosition.NormalPriority
            || scope != record.FairnessKey
            || record.Has(EventTraits.Addressed)
                ? Kind.Other
            : scope is null ? Kind.WithoutKey
            : Kind.ByPartitionKey;
    }

    private void BeginRecording()
    {
        if (!_isRecording && _unrecordedKind is not null)
        {
            var normal = ranges
                .Where(range =>
                    range is { Chain: null, Share.Priority: EventPosition.NormalPriority }
                )
                .ToList();
            Unrecorded =
                normal.Count == 0
                    ? null
                    : (normal.Min(range => range.From), normal.Max(range => range.Last));
        }

        _isRecording = true;
    }
}
