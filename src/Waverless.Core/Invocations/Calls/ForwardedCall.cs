namespace Waverless.Invocations;

/// <summary>Outcome of sending a call to other nodes.</summary>
/// <param name="Result">The result. Null if the call should run on this node.</param>
/// <param name="Doubt">
/// Result of an attempt that may have had effects although its node did not respond. Null if there
/// was none.
/// </param>
internal readonly record struct ForwardedCall(
    InvocationResult? Result,
    InvocationResult? Doubt = null
)
{
    /// <summary>
    /// Returns the result to report after the call was retried. This is <paramref name="later"/>,
    /// unless the retry was refused and an earlier attempt may have had effects. In that case, the
    /// method returns <see cref="Doubt"/>, because a refusal would imply that the call had no
    /// effects.
    /// </summary>
    public InvocationResult Or(InvocationResult later) =>
        Doubt is { } doubt && IsRefusal(later.Status) ? doubt : later;

    private static bool IsRefusal(InvocationStatus status) =>
        status
            is InvocationStatus.Unavailable
                or InvocationStatus.Overloaded
                or InvocationStatus.QueueFull;
}
