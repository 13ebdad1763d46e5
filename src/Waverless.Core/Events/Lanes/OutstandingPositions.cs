namespace Waverless.Events;

/// <summary>
/// Tracks the positions of ready events that are loaded into memory and not yet deleted from the
/// store. There is one instance per priority.
/// </summary>
/// <remarks>
/// The store has no ready event of this priority below the lowest tracked position. Use
/// <see cref="AddLate"/> to add a position out of order. Not thread-safe: callers must hold the lock
/// of the <see cref="FunctionLane"/>.
/// </remarks>
internal sealed class OutstandingPositions
{
    private const int InitialCount = 16;

    private readonly SortedSet<(ulong Revision, int Ordinal)> _late = [];
    private Entry[] _entries = new Entry[InitialCount];
    private int _first;
    private int _count;
    private int _removed;

    /// <summary>The lowest tracked position. Null if there is none.</summary>
    public (ulong Revision, int Ordinal)? Lowest
    {
        get
        {
            (ulong, int)? inOrder = _count == 0 ? null : _entries[_first].Position;
            return _late.Count == 0 ? inOrder
                : inOrder is { } first && first.CompareTo(_late.Min) < 0 ? first
                : _late.Min;
        }
    }

    /// <summary>Adds a position that is higher than all positions added before.</summary>
    public void Add(in EventPosition position)
    {
        if (_first + _count == _entries.Length)
        {
            MakeRoom();
        }

        _entries[_first + _count++] = new Entry(position.Revision, position.Ordinal);
    }

    /// <summary>Adds a position out of order, after a higher position was already added.</summary>
    public void AddLate(in EventPosition position) =>
        _late.Add((position.Revision, position.Ordinal));

    /// <summary>Removes a position. Does nothing if the position is not tracked.</summary>
    public void Remove(in EventPosition position)
    {
        var key = (position.Revision, position.Ordinal);
        if (_late.Count > 0 && _late.Remove(key))
        {
            return;
        }

        if (_count > 0 && _entries[_first].Position == key)
        {
            _entries[_first].IsRemoved = true;
            _removed++;
        }
        else if (Find(key) is var index && index >= 0 && !_entries[index].IsRemoved)
        {
            _entries[index].IsRemoved = true;
            _removed++;
            return;
        }

        while (_count > 0 && _entries[_first].IsRemoved)
        {
            _first++;
            _count--;
            _removed--;
        }
    }

    private int Find((ulong, int) key)
    {
        var (low, high) = (_first, _first + _count - 1);
        while (low <= high)
        {
            var middle = (low + high) >>> 1;
            var order = _entries[middle].Position.CompareTo(key);
            if (order == 0)
            {
                return middle;
            }

            (low, high) = order < 0 ? (middle + 1, high) : (low, middle - 1);
        }

        return -1;
    }

    /// <summary>
    /// Removes deleted entries. Doubles the array if more than half of it is still in use.
    /// </summary>
    private void MakeRoom()
    {
        var kept = _count - _removed;
        var target = kept > _entries.Length / 2 ? new Entry[_entries.Length * 2] : _entries;
        var to = 0;
        for (var from = _first; from < _first + _count; from++)
        {
            if (!_entries[from].IsRemoved)
            {
                target[to++] = _entries[from];
            }
        }

        (_entries, _first, _count, _removed) = (target, 0, to, 0);
    }

    private struct Entry(ulong revision, int ordinal)
    {
        public (ulong Revision, int Ordinal) Position { get; } = (revision, ordinal);

        public bool IsRemoved { get; set; }
    }
}
