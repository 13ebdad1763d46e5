using Waverless.Apps;
using Waverless.Flow;

namespace Waverless.Events;

/// <summary>
/// The events of one function in this node's partitions, without messages that are not due.
/// </summary>
/// <param name="Function">The function.</param>
/// <param name="Total">Figures for all keys. The key is null.</param>
/// <param name="Keys">The keys with the most waiting events, largest first.</param>
/// <param name="IsComplete">False while events on disk are not counted yet.</param>
internal sealed record QueueState(
    FunctionAddress Function,
    KeyState Total,
    IReadOnlyList<KeyState> Keys,
    bool IsComplete
);

/// <summary>The events of one fairness key.</summary>
/// <param name="Key">The key. Null for events without a key.</param>
/// <param name="Waiting">Number of waiting events, including retries.</param>
/// <param name="Running">Number of running invocations.</param>
/// <param name="OldestMs">Start of the longest wait in Unix milliseconds. 0 if no event waits.</param>
/// <param name="Wait">What the next event waits for. Null if no event waits.</param>
internal sealed record KeyState(
    string? Key,
    long Waiting,
    int Running,
    long OldestMs,
    FlowWait? Wait
);

/// <summary>The totals of a function's queue.</summary>
/// <param name="Events">Number of waiting and running events, in memory and on disk.</param>
/// <param name="Ready">Number of events in memory that wait only for their turn.</param>
/// <param name="Shares">Number of shares in all lanes.</param>
/// <param name="Shared">Number of events that count toward the soft limit of the app's backlog.</param>
internal readonly record struct QueueCounts(long Events, int Ready, int Shares, long Shared);
