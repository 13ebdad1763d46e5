namespace Waverless.Events;

/// <summary>An item of a <see cref="RankedHeap"/>, ordered by priority, used time and ticket.</summary>
internal abstract class Ranked
{
    public byte Priority { get; set; }

    /// <summary>Weighted run time in seconds, on the scale of <see cref="FairSchedule"/>.</summary>
    public double UsedTime { get; set; }

    /// <summary>Number that increases whenever the item goes behind its equals.</summary>
    public long Ticket { get; set; }

    /// <summary>Place in the heap. -1 if the item is in no heap.</summary>
    public int Index { get; set; } = -1;

    public bool IsBefore(Ranked other) =>
        Priority != other.Priority ? Priority < other.Priority
        : UsedTime != other.UsedTime ? UsedTime < other.UsedTime
        : Ticket < other.Ticket;
}

/// <summary>A binary heap that, unlike <c>PriorityQueue</c>, moves any item in logarithmic time.</summary>
internal sealed class RankedHeap
{
    // An array of structs needs no type check for each write.
    private ValueTuple<Ranked>[] _items = new ValueTuple<Ranked>[1];

    public int Count { get; private set; }

    public Ranked? First => _items[0].Item1;

    /// <summary>Adds an item, or moves it after its rank has changed.</summary>
    public void Place(Ranked item)
    {
        var index = item.Index < 0 ? Count++ : item.Index;
        if (Count > _items.Length)
        {
            Array.Resize(ref _items, 2 * Count);
        }

        while (index > 0 && item.IsBefore(_items[(index - 1) / 2].Item1))
        {
            Set(index, _items[(index - 1) / 2].Item1);
            index = (index - 1) / 2;
        }

        for (var child = (2 * index) + 1; child < Count; child = (2 * index) + 1)
        {
            child +=
                child + 1 < Count && _items[child + 1].Item1.IsBefore(_items[child].Item1) ? 1 : 0;
            if (!_items[child].Item1.IsBefore(item))
            {
                break;
            }

            Set(index, _items[child].Item1);
            index = child;
        }

        Set(index, item);
    }

    /// <summary>Removes an item if it is in the heap.</summary>
    public void Remove(Ranked item)
    {
        if (item.Index < 0)
        {
            return;
        }

        var last = _items[--Count].Item1;
        _items[Count] = default;
        if (last != item)
        {
            last.Index = item.Index;
            Place(last);
        }

        item.Index = -1;
    }

    private void Set(int index, Ranked item) => (_items[index].Item1, item.Index) = (item, index);
}
