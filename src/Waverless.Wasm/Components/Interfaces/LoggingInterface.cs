using System.Text;
using Microsoft.Extensions.Logging;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Components.Interfaces;

/// <summary>Implements <c>wasi:logging/logging</c> with the function's log.</summary>
internal static class LoggingInterface
{
    internal static void Declare(WitInterface wit) =>
        wit.Function(
            "log",
            "(enum { trace, debug, info, warn, error, critical }, string, string)",
            Write
        );

    /// <summary>
    /// Writes the reason for an error code to standard error, so that the log and a later failure contain it.
    /// </summary>
    internal static void Explain(GuestContext guest, string reason) =>
        guest.Output.AppendLog(guest.Host, Encoding.UTF8.GetBytes(reason + "\n"), isError: true);

    private static WitValue Write(GuestContext guest, ReadOnlySpan<WitValue> arguments)
    {
        var context = GuestArguments.Excerpt(arguments[1].Span);
        var message = GuestArguments.Excerpt(arguments[2].Span);
        guest.Host.Log(
            (LogLevel)arguments[0].Case,
            context.Length == 0 ? message : $"{context}: {message}"
        );
        return default;
    }
}
