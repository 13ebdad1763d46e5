using Waverless.Flow;

namespace Waverless.Events;

/// <summary>The events and the used run time of one fairness key, in all lanes of a function.</summary>
internal sealed class KeyAccount(Action<KeyAccount> wake, Predicate<string?> isPaused, string? key)
    : Ranked,
        ILimitWaiter
{
    private RankedHeap _shares;

    /// <summary>The fairness key. Null for the events without a key.</summary>
    public string? Key => key;

    /// <summary>The key's shares that can start an event.</summary>
    public ref RankedHeap Shares => ref _shares;

    /// <summary>Number of the key's shares, including those that cannot start an event.</summary>
    public int ShareCount { get; set; }

    /// <summary>Number of waiting and running events, in memory and on disk.</summary>
    public long Count { get; set; }

    /// <summary>Number of running invocations.</summary>
    public int Running { get; set; }

    /// <summary>Moving average of the run time in seconds. 0 before the first run has ended.</summary>
    public double RunTime { get; set; }

    /// <summary>The pause or limit that holds back this key. Null if there is none.</summary>
    public FlowWait? Wait { get; set; }

    public bool HasWork => Index >= 0 && !isPaused(key);

    public void Wake() => wake(this);
}
