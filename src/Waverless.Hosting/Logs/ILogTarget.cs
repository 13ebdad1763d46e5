using Microsoft.Extensions.Logging;

namespace Waverless.Hosting.Logs;

/// <summary>
/// A log provider that counts the entries it receives. The count shows whether the host's logging
/// forwards the platform's entries to the provider.
/// </summary>
internal interface ILogTarget : ILoggerProvider
{
    /// <summary>
    /// Number of log entries that this provider has received from the current thread.
    /// </summary>
    long LinesOfThread { get; }
}
