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

    [LoggerMessage(
        7001,
        LogLevel.Warning,
        "Telemetry was lost: the OTLP export to {Target} failed ({Reason}). Check the collector, the "
            + "OTEL_* settings, and that all OpenTelemetry packages have the same version.",
        EventName = "ExportFailed"
    )]
    public static partial void ExportFailed(ILogger logger, string target, string reason);

    [LoggerMessage(
        7002,
        LogLevel.Information,
        "The OTLP export to {Target} works again.",
        EventName = "ExportRecovered"
    )]
    public static partial void ExportRecovered(ILogger logger, string target);
}
