using Waverless.Apps;

namespace Waverless.Flow;

/// <summary>The events of a function in the whole cluster, without messages that are not due.</summary>
/// <param name="Function">The function.</param>
/// <param name="Total">Figures for all keys.</param>
/// <param name="Keys">The 10 keys with the most waiting events, largest first.</param>
/// <param name="IsComplete">False if a node has not responded or is still counting its events.</param>
public sealed record QueueStatus(
    FunctionAddress Function,
    BacklogStatus Total,
    IReadOnlyList<BacklogStatus> Keys,
    bool IsComplete
);

/// <summary>The events of a function or of one of its fairness keys.</summary>
/// <param name="Key">The key. Null for the total, and for events without a key.</param>
/// <param name="Waiting">Number of waiting events, including retries.</param>
/// <param name="Running">Number of running invocations.</param>
/// <param name="OldestAge">Length of the longest wait. Zero if no event waits.</param>
/// <param name="WaitsFor">The reason why the next event waits. Null if no event waits.</param>
public sealed record BacklogStatus(
    string? Key,
    long Waiting,
    int Running,
    TimeSpan OldestAge,
    FlowWait? WaitsFor
);
