using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;

namespace Waverless.Nodes;

[ExcludeFromCodeCoverage]
internal static partial class Log
{
    [LoggerMessage(
        1500,
        LogLevel.Warning,
        "Functions are still running {Timeout} after they were cancelled. Any further writes will fail."
    )]
    public static partial void StopAbandoned(ILogger logger, TimeSpan timeout);

    [LoggerMessage(
        1501,
        LogLevel.Warning,
        "Triggers are paused, so events stay queued. Use ITriggerSwitch to resume the triggers."
    )]
    public static partial void TriggersPaused(ILogger logger);
}
