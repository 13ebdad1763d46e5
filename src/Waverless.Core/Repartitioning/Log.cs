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

    [LoggerMessage(
        1515,
        LogLevel.Warning,
        "Running workflows of '{App}/{Function}', such as '{Id}', have no tenant, so no tenant can find or "
            + "signal them. End them in the dashboard or in TenantScope.BeginAcross(), and start them again "
            + "for their tenants."
    )]
    public static partial void WorkflowsWithoutTenant(
        ILogger logger,
        string app,
        string function,
        string id
    );
}
