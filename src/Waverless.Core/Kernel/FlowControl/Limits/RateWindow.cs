using System.Runtime.InteropServices;

namespace Waverless.Flow;

/// <summary>The total cost of the runs that count as started at one time, in ticks.</summary>
internal readonly record struct RateEntry(long At, long Cost);

/// <summary>The starts within a sliding window, oldest first. Not thread-safe.</summary>
/// <remarks>Merged entries get the later time, so rounding never admits a run early.</remarks>
internal sealed class RateWindow
{
    /// <summary>Number of entries from which entries in the same cell are merged.</summary>
    public const int ExactEntriesMax = 32;

    /// <summary>Number of cells into which a window is divided.</summary>
    public const int Cells = 256;

    private readonly List<RateEntry> _entries = [];

    /// <summary>Length of the window in ticks.</summary>
    public long Span { get; set; }

    public long Cost { get; private set; }

    public IReadOnlyList<RateEntry> Entries => _entries;

    public void Add(long at, long cost)
    {
        Cost += cost;
        var entries = CollectionsMarshal.AsSpan(_entries);
        var index = entries.Length;
        while (index > 0 && entries[index - 1].At > at)
        {
            index--;
        }

        var cell = entries.Length < ExactEntriesMax ? 1 : (Span / Cells) + 1;
        var from = at - (at % cell);
        if (index > 0 && entries[index - 1].At >= from)
        {
            entries[index - 1] = new(at, entries[index - 1].Cost + cost);
        }
        else if (index < entries.Length && entries[index].At < from + cell)
        {
            entries[index] = new(entries[index].At, entries[index].Cost + cost);
        }
        else
        {
            _entries.Insert(index, new(at, cost));
        }
    }

    /// <summary>Adds entries whose times are relative to <paramref name="origin"/>.</summary>
    public void Add(IEnumerable<RateEntry> entries, long origin)
    {
        foreach (var entry in entries)
        {
            Add(origin + entry.At, entry.Cost);
        }
    }

    /// <summary>Removes the entries that have left the window.</summary>
    public void Trim(long now)
    {
        var count = 0;
        while (count < _entries.Count && _entries[count].At + Span <= now)
        {
            Cost -= _entries[count++].Cost;
        }

        if (count > 0)
        {
            _entries.RemoveRange(0, count);
        }
    }

    /// <summary>Returns when the cost will have fallen to a value, at most one window from now.</summary>
    public long TimeOf(long cost, long now)
    {
        var left = Cost;
        foreach (var entry in _entries)
        {
            if ((left -= entry.Cost) <= cost)
            {
                return entry.At + Span;
            }
        }

        return now + Span;
    }

    /// <summary>Moves a start to a later time, if the start is still in the window.</summary>
    public void Postpone(long from, long to, long cost)
    {
        var index = _entries.FindIndex(entry => entry.At >= from);
        if (index >= 0 && _entries[index].At < to)
        {
            Add(to, RemoveAt(index, cost));
        }
    }

    /// <summary>Removes up to a cost, and returns it with times relative to an origin.</summary>
    public List<RateEntry> Take(long cost, bool newest, long origin)
    {
        List<RateEntry> taken = [];
        while (cost > 0 && _entries.Count > 0)
        {
            var index = newest ? _entries.Count - 1 : 0;
            taken.Add(new(_entries[index].At - origin, RemoveAt(index, cost)));
            cost -= taken[^1].Cost;
        }

        return taken;
    }

    private long RemoveAt(int index, long costMax)
    {
        var entry = _entries[index];
        var cost = Math.Min(entry.Cost, costMax);
        Cost -= cost;
        _entries[index] = new(entry.At, entry.Cost - cost);
        if (cost == entry.Cost)
        {
            _entries.RemoveAt(index);
        }

        return cost;
    }
}
