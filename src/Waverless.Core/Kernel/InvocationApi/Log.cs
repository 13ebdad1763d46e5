using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using Waverless.Apps;

namespace Waverless.Invocations;

[ExcludeFromCodeCoverage]
internal static partial class Log
{
    [LoggerMessage(EventId = 1200, Message = "[{Invocation}] {Message}")]
    public static partial void Function(
        ILogger logger,
        LogLevel level,
        ulong invocation,
        string message
    );

    [LoggerMessage(
        1407,
        LogLevel.Information,
        "Function {Function} failed in invocation {Invocation}: {Status}: {Error}"
    )]
    public static partial void CallFailed(
        this ILogger log,
        FunctionAddress function,
        ulong invocation,
        InvocationStatus status,
        string? error
    );
}
