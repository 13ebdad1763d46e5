using Waverless.Concurrency;

namespace Waverless.Telemetry;

/// <summary>The kinds of background work that export telemetry.</summary>
internal static class TelemetryWork
{
    /// <summary>An export that is retried.</summary>
    public static WorkKind Delayed { get; } =
        new("telemetry", "Sending telemetry to", "Metrics, traces or logs are delayed or lost.");

    /// <summary>An export that is not retried.</summary>
    public static WorkKind Lost { get; } = Delayed with { IsUrgent = true };
}
