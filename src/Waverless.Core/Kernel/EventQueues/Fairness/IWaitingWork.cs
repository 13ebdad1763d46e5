using Waverless.Apps;
using Waverless.Flow;

namespace Waverless.Events;

/// <summary>
/// Work that waits outside the lanes, but counts toward their quotas and appears in their reports. Delayed
/// events stand for the work in the store. A node has at most one such plugin. Thread-safe.
/// </summary>
internal interface IWaitingWork : IPlugin
{
    /// <summary>Number of waiting items of all functions.</summary>
    int Count { get; }

    int CountOf(FunctionAddress function, string key);

    /// <summary>Returns one group for each fairness key of a function.</summary>
    List<WaitingGroup> Describe(FunctionAddress function);

    /// <summary>Returns whether an event stands for such work. The wait is null if it has ended.</summary>
    bool TryExplain(FunctionAddress function, PendingEvent stored, out FlowWait? wait);

    /// <summary>Called after a restart or a move, when a lane has begun to run its stored events.</summary>
    void Recover(OwnedPartition partition, FunctionAddress function);
}

/// <summary>The waiting work of one function and fairness key.</summary>
internal sealed record WaitingGroup(string? Key, int Count, long OldestMs, FlowWait Wait);
