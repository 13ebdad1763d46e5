using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;

namespace Waverless.Repartitioning;

[ExcludeFromCodeCoverage]
internal static partial class Log
{
    [LoggerMessage(
        1510,
        LogLevel.Information,
        "App '{App}' is being repartitioned from {From} to {To} partitions. It {State}."
    )]
    public static partial void Copying(ILogger logger, string app, int from, int to, string state);

    [LoggerMessage(
        1511,
        LogLevel.Information,
        "App '{App}' runs in {Count} partitions. Its calls were paused for {PauseMs} ms."
    )]
    public static partial void Switched(ILogger logger, string app, int count, long pauseMs);

    [LoggerMessage(
        1512,
        LogLevel.Information,
        "The repartitioning of app '{App}' has ended. The app has {Count} partitions."
    )]
    public static partial void Ended(ILogger logger, string app, int count);

    [LoggerMessage(
        1513,
        LogLevel.Debug,
        "A step of the repartitioning of app '{App}' is repeated."
    )]
    public static partial void StepFailed(ILogger logger, Exception failure, string app);
}
