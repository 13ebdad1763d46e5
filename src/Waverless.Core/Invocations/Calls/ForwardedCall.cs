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
    /// Returns the result to report after a retry, normally <paramref name="later"/>. Returns
    /// <see cref="InDoubtResult"/> instead if it is set and the retry was rejected, because a rejection
    /// would wrongly imply that the call had no effect.
    /// </summary>
    public InvocationResult Resolve(InvocationResult later) =>
        InDoubtResult is { } doubt && IsRejection(later.Status) ? doubt : later;

    private static bool IsRejection(InvocationStatus status) =>
        status
            is InvocationStatus.Unavailable
                or InvocationStatus.Overloaded
                or InvocationStatus.QueueFull;
}
