using Waverless.Events;

namespace Waverless.Compatibility;

/// <summary>Records which events of its batch a .NET function has read. Unused from level 1.3 on.</summary>
internal sealed class BatchReads(int count)
{
    private readonly bool[] _isRead = new bool[count];
    private readonly bool[] _isInspected = new bool[count];
    private bool _hasReadTrigger;
    private bool _hasReadContext;

    /// <summary>Whether the function has requested the list of events.</summary>
    public bool HasListed { get; private set; }

    /// <summary>Whether middleware runs, whose reads are not those of the function.</summary>
    public bool IsInMiddleware { get; set; }

    /// <summary>Whether the run may have had other effects than it has for its first event alone.</summary>
    public bool HasSeenOthers { get; set; }

    /// <summary>Whether the function has used its context like that of a single event.</summary>
    public bool IsSingle => !HasListed && (_hasReadTrigger || _isRead[0]);

    /// <remarks>Inspecting does not count if the function takes its input from the context.</remarks>
    public bool Contains(int index) =>
        _isRead[index] || (_isInspected[index] && !_hasReadContext) || (index == 0 && IsSingle);

    public void Add(int index) => _isRead[index] |= !IsInMiddleware;

    /// <summary>Records a read of an event's id, kind, headers, caller or attempt.</summary>
    public void Inspect(int index) => _isInspected[index] |= !IsInMiddleware;

    /// <summary>Records a read of the context's input. Outside of a loop, the index is null.</summary>
    public void AddContext(int? index)
    {
        _hasReadContext |= index is null && !IsInMiddleware;
        Add(index ?? 0);
    }

    /// <summary>Records a read of the baggage outside of a loop, and returns the baggage to use.</summary>
    public Baggage AddBaggage(Baggage first, Baggage common)
    {
        HasSeenOthers |= !IsSingle && first != common;
        return IsSingle ? first : common;
    }

    public void AddTrigger() => _hasReadTrigger |= !IsInMiddleware;

    public void AddList() => (HasListed, HasSeenOthers) = (HasListed || !IsInMiddleware, true);
}
