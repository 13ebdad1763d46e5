namespace Waverless.Events;

/// <summary>Records which events of its batch a .NET function has read. Unused from level 1.3 on.</summary>
internal sealed class BatchReads(int count)
{
    private readonly bool[] _isRead = new bool[count];
    private bool _hasReadTrigger;

    /// <summary>Whether the function has requested the list of events.</summary>
    public bool HasListed { get; private set; }

    /// <summary>Whether middleware runs, whose reads are not those of the function.</summary>
    public bool IsInMiddleware { get; set; }

    /// <summary>Whether the run may have had other effects than it has for its first event alone.</summary>
    public bool HasSeenOthers { get; set; }

    /// <summary>Whether the function has used its context like that of a single event.</summary>
    public bool IsSingle => !HasListed && (_hasReadTrigger || _isRead[0]);

    public bool Contains(int index) => _isRead[index] || (index == 0 && IsSingle);

    public void Add(int index) => _isRead[index] |= !IsInMiddleware;

    public void AddTrigger() => _hasReadTrigger |= !IsInMiddleware;

    public void AddList() => (HasListed, HasSeenOthers) = (HasListed || !IsInMiddleware, true);
}
