using Microsoft.Extensions.Logging;

namespace Waverless.History;

/// <summary>A log line of a function.</summary>
/// <param name="AfterMicros">Microseconds since the start of the invocation.</param>
/// <param name="Level">Severity of the line.</param>
/// <param name="Text">Text of the line. Long lines are truncated.</param>
/// <param name="Category">Category of the <see cref="ILogger"/>. Null if the line has another source.</param>
internal readonly record struct HistoryLine(
    long AfterMicros,
    LogLevel Level,
    string Text,
    string? Category = null
);
