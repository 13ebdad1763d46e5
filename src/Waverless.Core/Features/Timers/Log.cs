using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Timers;

[ExcludeFromCodeCoverage]
internal static partial class Log
{
    [LoggerMessage(
        1600,
        LogLevel.Error,
        "Failed to process the deadlines of {Partition}. The node will retry."
    )]
    public static partial void SweepFailed(
        ILogger logger,
        Exception failure,
        PartitionId partition
    );

    [LoggerMessage(
        1601,
        LogLevel.Warning,
        "The store rejected the deletion of expired keys in {Partition}: {Reason}"
    )]
    public static partial void ExpiryRefused(ILogger logger, PartitionId partition, string? reason);

    [LoggerMessage(
        1602,
        LogLevel.Warning,
        "The store rejected a commit that fires timers in {Partition}: {Reason}"
    )]
    public static partial void FiringRefused(ILogger logger, PartitionId partition, string? reason);

    [LoggerMessage(
        1604,
        LogLevel.Warning,
        "Timer '{Timer}' of {Partition} is suspended: its function '{Function}' is not deployed."
    )]
    public static partial void TimerRests(
        ILogger logger,
        PartitionId partition,
        string timer,
        string function
    );

    [LoggerMessage(1605, LogLevel.Error, "Timer '{Timer}' of {Partition} is suspended: {Reason}")]
    public static partial void TimerBroken(
        ILogger logger,
        PartitionId partition,
        string timer,
        string reason
    );

    [LoggerMessage(
        1620,
        LogLevel.Warning,
        "Timer '{Timer}' of {Partition} is stored under the key '{Key}', which functions now spell "
            + "differently, so they cannot change or delete the timer. Set or delete such timers with "
            + "ITimers.ForKey and their stored key."
    )]
    public static partial void TimerMisspelled(
        ILogger logger,
        PartitionId partition,
        string timer,
        string key
    );

    [LoggerMessage(
        1606,
        LogLevel.Warning,
        "Timer '{Timer}' of {Partition} skipped its runs up to {Latest} (Unix milliseconds)."
    )]
    public static partial void Skipped(
        ILogger logger,
        PartitionId partition,
        string timer,
        long latest
    );

    [LoggerMessage(
        1607,
        LogLevel.Error,
        "Failed to set up the timers of '{App}'. The node will retry."
    )]
    public static partial void SetupFailed(ILogger logger, Exception failure, string app);

    [LoggerMessage(
        1608,
        LogLevel.Warning,
        "The store rejected the setup of timers in {Partition}: {Reason}"
    )]
    public static partial void SetupRefused(ILogger logger, PartitionId partition, string? reason);

    [LoggerMessage(
        1609,
        LogLevel.Warning,
        "The clock was set back by {Step}. Timers, retries and delayed messages use the new time."
    )]
    public static partial void ClockSetBack(ILogger logger, TimeSpan step);

    [LoggerMessage(
        1610,
        LogLevel.Warning,
        "The latest commits of {Partition} were made while the clock was {Ahead} ahead of the current "
            + "time. Timers and delayed messages use the current time. Check that the clock is correct."
    )]
    public static partial void ClockWasAhead(ILogger logger, PartitionId partition, TimeSpan ahead);

    [LoggerMessage(
        1611,
        LogLevel.Warning,
        "The store rejected a clock correction for the timers in {Partition}: {Reason}"
    )]
    public static partial void ClockNoteRefused(
        ILogger logger,
        PartitionId partition,
        string? reason
    );

    [LoggerMessage(
        1612,
        LogLevel.Warning,
        "Timers or events are waiting for the missing function '{Function}'. If it was renamed, "
            + "add this name to its 'FormerNames'. Otherwise, redeploy it or delete its timers and events."
    )]
    public static partial void FunctionMissing(ILogger logger, FunctionAddress function);

    [LoggerMessage(
        1613,
        LogLevel.Warning,
        "An event of {Function} has waited for more than 7 days on another node than its timer, and can run "
            + "although the timer was changed or deleted. Set the timer with 'ForKey' and its payload's key."
    )]
    public static partial void EventUnchecked(ILogger logger, FunctionAddress function);

    [LoggerMessage(
        1631,
        LogLevel.Information,
        "Timer '{Timer}' of {Function} has missed {Count} occurrences."
    )]
    public static partial void Missed(
        ILogger logger,
        string timer,
        FunctionAddress function,
        int count
    );

    [LoggerMessage(
        1514,
        LogLevel.Warning,
        "Timers of '{App}/{Function}', such as '{Name}', get no partition key from their payload. They still "
            + "fire, but functions with a key cannot change or delete them. If they belong to a key, delete "
            + "them with ITimers, and set them again with ITimers.ForKey."
    )]
    public static partial void TimersWithoutKey(
        ILogger logger,
        string app,
        string function,
        string name
    );
}
