namespace Waverless.Invocations;

/// <summary>Outcome of sending a call to other nodes.</summary>
/// <param name="Result">The result. Null if the call should run on this node.</param>
/// <param name="InDoubtResult">
/// Result of an attempt that got no response and may have taken effect. Null if there was no such
/// attempt.
/// </param>
internal readonly record struct ForwardedCall(
    InvocationResult? Result,
    InvocationResult? InDoubtResult = null
)
{
    /// <summary>
    /// Returns the result to report after a retry, normally <paramref name="later"/>.
    /// </summary>
    /// <remarks>
    /// A rejection tells the caller that the call had no effect. An earlier attempt that is in doubt
    /// may have had an effect, so <see cref="InDoubtResult"/> takes precedence over a rejection.
    /// </remarks>
    public InvocationResult Resolve(InvocationResult later) =>
        InDoubtResult is { } doubt && IsRejection(later.Status) ? doubt : later;

    private static bool IsRejection(InvocationStatus status) =>
        status
            is InvocationStatus.Unavailable
                or InvocationStatus.Overloaded
                or InvocationStatus.QueueFull
                or InvocationStatus.Throttled;
}
