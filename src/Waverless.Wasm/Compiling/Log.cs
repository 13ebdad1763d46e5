using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;

namespace Waverless.Wasm.Compiling;

[ExcludeFromCodeCoverage]
internal static partial class Log
{
    [LoggerMessage(5080, LogLevel.Information, "Compiling app '{App}' ({KiB} KiB).")]
    internal static partial void Compiling(ILogger logger, string app, int kiB);
}
