using Waverless.Events;
using Waverless.Transactions;

namespace Waverless.Invocations;

/// <summary>One attempt to run a function, with data that only the platform uses.</summary>
/// <param name="Invocation">The part of the attempt that the runtime uses.</param>
/// <param name="Lane">
/// Queue of the event that started the function. Null if no event started it.
/// </param>
/// <param name="Pending">Event that started the function. Null if there is none.</param>
/// <param name="Cancellation">Cancelled when the caller disconnects or the node stops.</param>
/// <param name="Rerun">State from earlier runs that had a conflict. Null for the first run.</param>
/// <param name="ResultSlot">
/// Record that receives the response. Null if the response is not recorded.
/// </param>
/// <param name="Claim">
/// Event that this node runs on behalf of the node that owns the partition. Null if there is none.
/// </param>
internal readonly record struct FunctionCall(
    Invocation Invocation,
    FunctionLane? Lane,
    PendingEvent? Pending,
    CancellationToken Cancellation,
    Rerun? Rerun = null,
    ResultSlot? ResultSlot = null,
    EventClaim? Claim = null
)
{
    /// <summary>
    /// Whether the function may read commits that are not durable yet. Effects outside the function's
    /// partition must wait until these commits are durable.
    /// </summary>
    public bool RunsEarly =>
        Lane is not null && Invocation is { App.Traits.IsContained: true, HasMiddleware: false };

    /// <summary>Whether each effect of the function first waits until its reads are durable.</summary>
    public bool ConfirmsEffects =>
        Invocation is { App.Traits.IsSandboxed: true, HasMiddleware: false };

    /// <summary>Ends a wait at the deadline of the attempt, or when the attempt is cancelled.</summary>
    public WaitCancellation BoundWait(TimeProvider time) =>
        WaitCancellation.Of(Invocation.Deadline, time, Cancellation);
}

/// <summary>The outcome of an attempt.</summary>
/// <param name="Result">Result for the caller.</param>
/// <param name="CompletionCommitted">
/// Whether the function's commit included the completion of its event.
/// </param>
/// <param name="IsConflict">
/// Whether other commits changed data that the function had read. The attempt then has no effects.
/// </param>
/// <param name="Calls">
/// Recorded calls of the attempt, for the next run. Null if there are none.
/// </param>
internal readonly record struct FunctionOutcome(
    InvocationResult Result,
    bool CompletionCommitted,
    bool IsConflict = false,
    CallLog? Calls = null
)
{
    /// <inheritdoc cref="Kv.Logs.TransactionFailure.IsStatementError"/>
    public bool IsStatementError { get; init; }

    /// <summary>Whether nothing was committed, because another run had completed the event.</summary>
    public bool IsDuplicate { get; init; }

    /// <summary>Whether the function has rolled back and returned an error response.</summary>
    public bool IsRolledBack { get; init; }

    /// <summary>Whether the run has failed, and the result is the response of middleware.</summary>
    public bool IsReplaced { get; init; }
}
