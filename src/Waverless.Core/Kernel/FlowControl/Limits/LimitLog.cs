using Microsoft.Extensions.Logging;
using Waverless.Apps;

namespace Waverless.Flow;

/// <summary>Log messages of named limits.</summary>
internal static partial class LimitLog
{
    [LoggerMessage(
        2100,
        LogLevel.Warning,
        "The circuit of limit {Limit} is open after {Failures} consecutive failures. "
            + "Work waits, and one run probes every {Pause}."
    )]
    public static partial void CircuitOpened(
        ILogger logger,
        LimitBucket limit,
        int failures,
        TimeSpan pause
    );

    [LoggerMessage(2101, LogLevel.Information, "The circuit of limit {Limit} is closed.")]
    public static partial void CircuitClosed(ILogger logger, LimitBucket limit);

    [LoggerMessage(
        2102,
        LogLevel.Information,
        "Limit {Limit} is held back for {Delay} at a run's request."
    )]
    public static partial void HeldBack(ILogger logger, LimitBucket limit, TimeSpan delay);

    [LoggerMessage(2103, LogLevel.Warning, "Work cannot start under limit '{Limit}'. {Reason}")]
    public static partial void Parked(ILogger logger, string limit, string reason);

    [LoggerMessage(
        2104,
        LogLevel.Warning,
        "The node gets no credit, so limited work waits. {Reason}"
    )]
    public static partial void CreditFailed(ILogger logger, string reason);

    [LoggerMessage(2105, LogLevel.Information, "The node gets credit for named limits again.")]
    public static partial void CreditResumed(ILogger logger);

    [LoggerMessage(
        2106,
        LogLevel.Warning,
        "Further events of '{Function}' wait in commit order. {Reason}"
    )]
    public static partial void TooManyKeys(ILogger logger, FunctionAddress function, string reason);
}
