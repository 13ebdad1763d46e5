using Waverless.Invocations;

namespace Waverless.Runtime.Middleware;

/// <summary>The outcome of a run, including its commit.</summary>
public sealed class RunOutcome
{
    internal RunOutcome(InvocationStatus status, bool isCommitted = false) =>
        (Status, IsCommitted) = (status, isCommitted);

    /// <summary>Status of the run, for example <see cref="InvocationStatus.Conflict"/>.</summary>
    public InvocationStatus Status { get; }

    /// <summary>Whether the run has succeeded and the store has confirmed all its writes.</summary>
    /// <remarks>
    /// False for a dry run, and if another run has completed the same event. With the status
    /// <see cref="InvocationStatus.StorageFailed"/>, the commit can be stored without a confirmation.
    /// </remarks>
    public bool IsCommitted { get; }
}
