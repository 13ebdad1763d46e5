using Waverless.Kv;
using Waverless.Serialization;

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

    /// <summary>Whether the exception is about the running function's input, and not about a call.</summary>
    private bool IsOwnMisfit { get; init; }

    /// <summary>Creates the error for an input that only another version of the function can read.</summary>
    internal static InvocationRefusedException OfMisfit(string message) =>
        new(InvocationStatus.BadPayload, message)
        {
            Code = FailureCode.InputMisfit,
            IsOwnMisfit = true,
        };

    /// <summary>Returns the code of the misfit that an exception reports. Otherwise <c>None</c>.</summary>
    internal static FailureCode MisfitIn(Exception? failure) =>
        failure switch
        {
            null => FailureCode.None,
            InvocationRefusedException { IsOwnMisfit: true } => FailureCode.InputMisfit,
            MisfitException
            or InvocationRefusedException
            {
                Code: FailureCode.InputMisfit or FailureCode.ValueMisfit
            } => FailureCode.ValueMisfit,
            _ => MisfitIn(failure.InnerException),
        };
}
