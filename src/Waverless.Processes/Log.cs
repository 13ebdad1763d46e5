using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;

namespace Waverless.Processes;

/// <summary>Log messages of this assembly. Their event ids are 6000 to 6099.</summary>
[ExcludeFromCodeCoverage]
internal static partial class Log
{
    [LoggerMessage(6000, LogLevel.Information, "App {App}: process {Pid} was ready in {Ms:F0} ms.")]
    internal static partial void Started(ILogger logger, string app, uint pid, double ms);

    [LoggerMessage(6001, LogLevel.Error, "App {App}: its process did not become ready. {Reason}")]
    internal static partial void StartFailed(ILogger logger, string app, string reason);

    [LoggerMessage(
        6002,
        LogLevel.Error,
        "App {App}: its process ended unexpectedly after {Seconds:F1} s. {Reason}"
    )]
    internal static partial void Ended(ILogger logger, string app, double seconds, string reason);

    [LoggerMessage(
        6003,
        LogLevel.Error,
        "App {App}: its process did not respond for {Silence} and is being killed."
    )]
    internal static partial void Silent(ILogger logger, string app, TimeSpan silence);

    [LoggerMessage(
        6004,
        LogLevel.Information,
        "App {App}: its process was stopped after {Seconds:F0} s without calls."
    )]
    internal static partial void Idle(ILogger logger, string app, double seconds);

    [LoggerMessage(EventId = 6005, Message = "{Line}")]
    internal static partial void Entry(ILogger logger, LogLevel level, string line);

    [LoggerMessage(
        6006,
        LogLevel.Information,
        "Process checkpoints are available through CRIU on this node."
    )]
    internal static partial void CheckpointsWork(ILogger logger);

    [LoggerMessage(
        6007,
        LogLevel.Information,
        "Process checkpoints are not available through CRIU: {Reason}"
    )]
    internal static partial void CheckpointsUnusable(ILogger logger, string reason);

    [LoggerMessage(
        6008,
        LogLevel.Information,
        "App {App}: a checkpoint was created in {Ms:F0} ms. Later processes are restored from it."
    )]
    internal static partial void CheckpointMade(ILogger logger, string app, double ms);

    [LoggerMessage(
        6009,
        LogLevel.Warning,
        "App {App}: no checkpoint was created, so the app is always started normally: {Reason}"
    )]
    internal static partial void CheckpointFailed(ILogger logger, string app, string reason);

    [LoggerMessage(
        6010,
        LogLevel.Warning,
        "App {App}: its checkpoint could not be restored and was deleted. The app is now always "
            + "started normally. {Reason}"
    )]
    internal static partial void RestoreFailed(ILogger logger, string app, string reason);

    [LoggerMessage(
        6011,
        LogLevel.Warning,
        "App {App}: no standby process is ready, so the next start takes longer. {Reason}"
    )]
    internal static partial void StandbyFailed(ILogger logger, string app, string reason);

    [LoggerMessage(6012, LogLevel.Information, "Resource limits for app processes: {Summary}.")]
    internal static partial void Bounds(ILogger logger, string summary);

    [LoggerMessage(
        6013,
        LogLevel.Information,
        "Process checkpoints are available through CRaC in {Java}."
    )]
    internal static partial void CracFound(ILogger logger, string java);

    [LoggerMessage(
        6014,
        LogLevel.Information,
        "App {App}: files that speed up startup were received from another node."
    )]
    internal static partial void StartFilesFetched(ILogger logger, string app);

    [LoggerMessage(
        6015,
        LogLevel.Warning,
        "App {App}: another node created files that speed up startup, but they were rejected: {Reason}"
    )]
    internal static partial void StartFilesRefused(ILogger logger, string app, string reason);
}
