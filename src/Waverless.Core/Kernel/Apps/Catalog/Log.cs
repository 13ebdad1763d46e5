using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;

namespace Waverless.Apps;

[ExcludeFromCodeCoverage]
internal static partial class Log
{
    [LoggerMessage(EventId = 1000, Message = "Deployed {App} as version {Hash}.")]
    public static partial void Deployed(ILogger logger, LogLevel level, string app, string hash);

    [LoggerMessage(
        1001,
        LogLevel.Warning,
        "Version {Hash} of {App} is still running invocations {Timeout} after it was replaced."
    )]
    public static partial void DrainTimedOut(
        ILogger logger,
        string app,
        string hash,
        TimeSpan timeout
    );

    [LoggerMessage(
        1002,
        LogLevel.Warning,
        "Version {Hash} of {App} was deployed before its warm-up finished. Its first calls may be slow."
    )]
    public static partial void NotWarm(ILogger logger, Exception failure, string app, string hash);

    [LoggerMessage(
        1003,
        LogLevel.Warning,
        "App '{App}' was deployed with a warning. A new deployment of the same package may be "
            + "rejected: {Warning}"
    )]
    public static partial void WithoutEffect(ILogger logger, string app, string warning);

    [LoggerMessage(
        1004,
        LogLevel.Warning,
        "The package of app '{App}' contains a file name in an unknown encoding: {Warning}"
    )]
    public static partial void NameGuessed(ILogger logger, string app, string warning);

    [LoggerMessage(
        1005,
        LogLevel.Warning,
        "App '{App}' sets 'http_out' for {Functions}. The setting has no effect: only WebAssembly "
            + "functions are restricted to these hosts."
    )]
    public static partial void HttpOutIgnored(ILogger logger, string app, string functions);

    [LoggerMessage(1006, LogLevel.Information, "Removed app '{App}'.")]
    public static partial void Removed(ILogger logger, string app);

    [LoggerMessage(
        1007,
        LogLevel.Warning,
        "App '{App}' is removed although invocations are still running after {Timeout}. Their writes fail."
    )]
    public static partial void RemovalNotDrained(ILogger logger, string app, TimeSpan timeout);

    [LoggerMessage(
        1008,
        LogLevel.Warning,
        "{Count} unprocessed events from other apps were deleted with the data of app '{App}'."
    )]
    public static partial void ForeignEventsDeleted(ILogger logger, int count, string app);
}
