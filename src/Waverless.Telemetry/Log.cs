using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;

namespace Waverless.Telemetry;

/// <summary>Log messages of telemetry, event ids 7000 to 7009.</summary>
[ExcludeFromCodeCoverage]
internal static partial class Log
{
    [LoggerMessage(
        7000,
        LogLevel.Warning,
        "Log lines were lost: Loki at {Address} did not accept them ({Reason}).",
        EventName = "LokiRefused"
    )]
    public static partial void LokiRefused(ILogger logger, Uri address, string reason);
}
