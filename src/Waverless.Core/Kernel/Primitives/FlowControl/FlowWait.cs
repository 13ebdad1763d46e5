namespace Waverless.Flow;

/// <summary>Describes what an event or a call waits for.</summary>
/// <param name="Reason">The reason.</param>
/// <param name="Limit">Name of the limit. Null if no named limit causes the wait.</param>
/// <param name="IsForKey">Whether work with other fairness keys can still start.</param>
/// <param name="Until">Expected end of the wait. Null if it is unknown.</param>
public readonly record struct FlowWait(
    WaitReason Reason,
    string? Limit = null,
    bool IsForKey = false,
    DateTimeOffset? Until = null
);
