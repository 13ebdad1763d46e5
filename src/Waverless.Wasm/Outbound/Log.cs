using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using Waverless.Apps;

namespace Waverless.Wasm.Outbound;

/// <summary>Log messages about outbound HTTP and secrets. Their event ids are 5030 to 5039.</summary>
[ExcludeFromCodeCoverage]
internal static partial class Log
{
    [LoggerMessage(
        5030,
        LogLevel.Warning,
        "A request of '{Function}' to {Destination} failed in a handler of the host's HTTP client: {Error}"
    )]
    internal static partial void OutboundHandlerFailed(
        ILogger logger,
        FunctionAddress function,
        Destination destination,
        string error
    );

    [LoggerMessage(5031, LogLevel.Warning, "Some calls of app '{App}' will fail. {Reason}")]
    internal static partial void HostSettingMissing(ILogger logger, string app, string reason);
}
