using Microsoft.Extensions.Logging;
using Waverless.Concurrency;

namespace Waverless.Hosting.Connectors;

/// <summary>How the failures of sources and sinks appear in health and in the log.</summary>
internal static partial class ConnectorWork
{
    public static WorkKind Source { get; } =
        new("source", "Receiving from", "The messages wait in the other system.");

    public static WorkKind SourceMessage { get; } =
        new("source_message", "Storing a message from", "The message stays in the other system.");

    public static WorkKind SourceProblem { get; } =
        new("source_problem", "Checking the source", "Messages can be delayed or lost.");

    public static WorkKind ErasedTenant { get; } =
        new(
            "erased_tenant",
            "Accepting a message from",
            "Stop the publishers, and erase the tenant again."
        );

    public static WorkKind Sink { get; } = new("sink", "Sending to", "The messages wait.");

    public static WorkKind SinkMessage { get; } =
        new("sink_message", "Sending a message to", "The message can become a dead letter.");

    [LoggerMessage(
        4100,
        LogLevel.Warning,
        "The source '{Source}' has failed, and starts again: {Reason}"
    )]
    public static partial void LogSourceFailed(ILogger logger, string source, string reason);

    [LoggerMessage(4101, LogLevel.Warning, "A message from '{Source}' cannot be stored: {Reason}")]
    public static partial void LogMessageRefused(ILogger logger, string source, string reason);

    [LoggerMessage(4102, LogLevel.Warning, "A message from '{Source}' has arrived late. {Reason}")]
    public static partial void LogErasedTenant(ILogger logger, string source, string reason);

    [LoggerMessage(4111, LogLevel.Warning, "The source '{Source}' needs attention: {Reason}")]
    public static partial void LogSourceProblem(ILogger logger, string source, string reason);
}
