using Microsoft.Extensions.Logging;
using Waverless.Apps;

namespace Waverless.Debouncing;

/// <summary>Log messages about debounced events.</summary>
internal static partial class DebounceLog
{
    [LoggerMessage(
        1121,
        LogLevel.Warning,
        "Debounced messages of {Function} have an outdated partition key. Later messages do not replace "
            + "them, and can run first. Send the latest payloads again when the backlog is empty."
    )]
    public static partial void DebounceKeyChanged(ILogger logger, FunctionAddress function);
}
