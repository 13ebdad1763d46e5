using Microsoft.Extensions.Logging;
using Waverless.Apps;

namespace Waverless.Scripts.Running;

/// <summary>Log messages of the script runtime, event ids 7010 to 7019.</summary>
internal static partial class Log
{
    // Shares the id of .NET functions, so that one alert covers both.
    [LoggerMessage(
        1400,
        LogLevel.Error,
        "Function {Function} threw an exception in invocation {Invocation}: {Stack}"
    )]
    public static partial void Threw(
        ILogger logger,
        FunctionAddress function,
        ulong invocation,
        string stack
    );

    [LoggerMessage(
        7010,
        LogLevel.Error,
        "The {Language} engine did not start. Its next use retries."
    )]
    public static partial void EngineFailed(ILogger logger, Exception failure, string language);

    [LoggerMessage(
        7011,
        LogLevel.Error,
        "The script of app '{App}' could not be prepared: {Reason}"
    )]
    public static partial void NotPrepared(ILogger logger, string app, string reason);

    [LoggerMessage(
        7012,
        LogLevel.Warning,
        "The latest usage of scripts was not stored before the stop."
    )]
    public static partial void UsageLost(ILogger logger, Exception failure);

    [LoggerMessage(7013, LogLevel.Error, "The quota check for app '{App}' threw an exception.")]
    public static partial void QuotaFailed(ILogger logger, Exception failure, string app);

    [LoggerMessage(EventId = 7014, Message = "Initialization of app '{App}': {Text}")]
    public static partial void Initializing(
        ILogger logger,
        LogLevel level,
        string app,
        string text
    );
}
