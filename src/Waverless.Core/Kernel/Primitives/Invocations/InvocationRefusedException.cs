using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>Thrown when the platform refuses a call that a function makes.</summary>
/// <param name="status">
/// Status of the invocation if the function does not handle the exception.
/// </param>
/// <param name="message">What was refused and what was expected.</param>
public sealed class InvocationRefusedException(InvocationStatus status, string message)
    : Exception(message)
{
    /// <summary>Status of the invocation if the function does not handle the exception.</summary>
    public InvocationStatus Status { get; } = status;

    internal FailureCode Code
    {
        get => CopiedErrors.CodeOf(field, Message);
        init;
    }

    /// <inheritdoc cref="InvocationResult.RetryAfter"/>
    public TimeSpan? RetryAfter => Throttle?.Delay;

    /// <inheritdoc cref="InvocationResult.Throttle"/>
    internal Throttle? Throttle { get; init; }

    /// <summary>
    /// Fields of the input that are not valid. Null if the exception has another reason.
    /// </summary>
    internal InvalidFields? Invalid { get; init; }

    /// <summary>Whether sandboxed code cannot catch the error, which depends on the load.</summary>
    internal bool EndsSandbox { get; init; }
}
