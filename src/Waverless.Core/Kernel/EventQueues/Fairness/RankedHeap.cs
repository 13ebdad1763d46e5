using System.Diagnostics.CodeAnalysis;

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

    public bool IsBefore(Ranked other)
    {
        if (Priority != other.Priority)
        {
            return Priority < other.Priority;
        }

        return UsedTime != other.UsedTime ? UsedTime < other.UsedTime : Ticket < other.Ticket;
    }
}

/// <summary>A binary heap that, unlike <c>PriorityQueue</c>, moves any item in logarithmic time.</summary>
/// <remarks>The heap of a key usually has one item, and then needs no object.</remarks>
internal struct RankedHeap
{
    // An array of structs needs no type check for each write.
    private ValueTuple<Ranked>[]? _rest;
    private Ranked _first;

    public int Count { get; private set; }

    public readonly Ranked? First => _first;

    /// <summary>Adds an item, or moves it after its rank has changed.</summary>
    public void Place(Ranked item)
    {
        var index = item.Index < 0 ? Count++ : item.Index;
        if (Count > 1 + (_rest?.Length ?? 0))
        {
            Array.Resize(ref _rest, 2 * Count);
        }

        while (index > 0 && item.IsBefore(At((index - 1) / 2)))
        {
            Set(index, At((index - 1) / 2));
            index = (index - 1) / 2;
        }

        for (var child = (2 * index) + 1; child < Count; child = (2 * index) + 1)
        {
            child += child + 1 < Count && At(child + 1).IsBefore(At(child)) ? 1 : 0;
            if (!At(child).IsBefore(item))
            {
                break;
            }

            Set(index, At(child));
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

        var last = At(--Count);
        At(Count) = null!;
        if (last != item)
        {
            last.Index = item.Index;
            Place(last);
        }

        item.Index = -1;
    }

    [UnscopedRef]
    private ref Ranked At(int index) => ref index == 0 ? ref _first : ref _rest![index - 1].Item1;

    private void Set(int index, Ranked item)
    {
        At(index) = item;
        item.Index = index;
    }
}
