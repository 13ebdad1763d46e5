namespace Waverless.Events;

/// <summary>
/// Summary of the invocations that one call started directly or indirectly. The call itself is
/// included. An event counts once, regardless of its number of attempts.
/// </summary>
/// <param name="Id">Id of the cascade.</param>
/// <param name="IsFinished">
/// Whether all invocations have ended. False if the caller's deadline passed first. The report then
/// contains the counts at that time.
/// </param>
/// <param name="Invocations">Number of invocations that have ended.</param>
/// <param name="Failures">Number of invocations that failed permanently.</param>
/// <param name="LongestChain">
/// Length of the longest chain of invocations in which each one started the next.
/// </param>
/// <param name="Elapsed">Time since the call began.</param>
public sealed record CascadeReport(
    ulong Id,
    bool IsFinished,
    long Invocations,
    long Failures,
    int LongestChain,
    TimeSpan Elapsed
)
{
    /// <summary>
    /// Number of delayed messages that the cascade enqueued. Each message starts a cascade of its
    /// own when it runs.
    /// </summary>
    public long Deferred { get; init; }
}
