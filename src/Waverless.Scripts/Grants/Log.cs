using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using Waverless.Apps;

namespace Waverless.Scripts.Grants;

/// <summary>Log messages about grants. Their event ids are 7020 to 7029.</summary>
[ExcludeFromCodeCoverage]
internal static partial class Log
{
    [LoggerMessage(
        7020,
        LogLevel.Error,
        "The grant '{Grant}' failed for '{Function}' in invocation {Invocation}."
    )]
    internal static partial void GrantFailed(
        ILogger logger,
        Exception exception,
        string grant,
        FunctionAddress function,
        ulong invocation
    );
}
