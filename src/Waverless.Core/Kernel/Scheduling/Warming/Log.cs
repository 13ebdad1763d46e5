using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;

namespace Waverless.Scheduling.Warming;

[ExcludeFromCodeCoverage]
internal static partial class Log
{
    [LoggerMessage(
        1801,
        LogLevel.Warning,
        "The number of warm instances of '{App}' could not be changed."
    )]
    public static partial void WarmingFailed(ILogger logger, Exception failure, string app);

    [LoggerMessage(
        1802,
        LogLevel.Warning,
        "The idle times in '{Location}' were not read: {Reason} The node measures them again."
    )]
    public static partial void UsageUnreadable(ILogger logger, string location, string reason);
}
