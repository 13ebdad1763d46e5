using Waverless.Invocations;

namespace Waverless.Cluster.Calls;

/// <summary>The outcome of one attempt to run a call on another node.</summary>
/// <param name="Result">The result for the caller.</param>
/// <param name="Failure">
/// How the connection or the other node failed. An error of the function itself does not count as a
/// failure here.
/// </param>
internal readonly record struct CallOutcome(InvocationResult Result, CallFailure Failure)
{
    /// <summary>Whether the attempt failed while connecting, before it read a streamed payload.</summary>
    public bool IsUnsent { get; init; }
}
