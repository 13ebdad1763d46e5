using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using Waverless.Apps;

namespace Waverless.Runtime.Managed;

// This class uses the event ids 1400 to 1449.
[ExcludeFromCodeCoverage]
internal static partial class Log
{
    [LoggerMessage(
        1400,
        LogLevel.Error,
        "Function {Function} threw an exception in invocation {Invocation}."
    )]
    public static partial void FunctionThrew(
        this ILogger log,
        Exception exception,
        FunctionAddress function,
        ulong invocation
    );

    [LoggerMessage(
        1401,
        LogLevel.Warning,
        "Function {Function} is still running after its invocation {Invocation} ended with {Status}. "
            + "It should observe its CancellationToken. Number of functions in this state: {Abandoned}."
    )]
    public static partial void FunctionAbandoned(
        this ILogger log,
        FunctionAddress function,
        ulong invocation,
        Invocations.InvocationStatus status,
        int abandoned
    );

    [LoggerMessage(
        1402,
        LogLevel.Warning,
        "Function {Function} threw an exception after its invocation {Invocation} had ended."
    )]
    public static partial void AbandonedFunctionThrew(
        this ILogger log,
        Exception exception,
        FunctionAddress function,
        ulong invocation
    );

    [LoggerMessage(
        1403,
        LogLevel.Warning,
        "The services of function {Function}, invocation {Invocation}, could not be disposed."
    )]
    public static partial void ReleaseFailed(
        this ILogger log,
        Exception exception,
        FunctionAddress function,
        ulong invocation
    );

    [LoggerMessage(
        1404,
        LogLevel.Warning,
        "A callback on a function's CancellationToken threw an exception."
    )]
    public static partial void CancellationCallbackFailed(this ILogger log, Exception exception);

    [LoggerMessage(
        1405,
        LogLevel.Warning,
        "Function {Function} is overdue: invocation {Invocation} is still running after its timeout "
            + "of {Limit}. The event is not retried until the invocation ends. Observe the "
            + "CancellationToken, or increase 'timeout'."
    )]
    public static partial void FunctionOverdue(
        this ILogger log,
        FunctionAddress function,
        ulong invocation,
        TimeSpan limit
    );

    [LoggerMessage(
        1406,
        LogLevel.Error,
        "An OnCompleted callback of a middleware failed or timed out after invocation {Invocation} of "
            + "function {Function}. The outcome of the invocation is unchanged."
    )]
    public static partial void OutcomeCallbackFailed(
        this ILogger log,
        Exception exception,
        FunctionAddress function,
        ulong invocation
    );
}
