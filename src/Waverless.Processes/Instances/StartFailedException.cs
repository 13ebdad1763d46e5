namespace Waverless.Processes.Instances;

/// <summary>Thrown if a process did not become ready.</summary>
/// <param name="message">Reason, with the last output of the process.</param>
/// <param name="inner">Exception that caused this one.</param>
internal sealed class StartFailedException(string message, Exception? inner = null)
    : Exception(message, inner)
{
    /// <summary>
    /// Multi-line text with the reason for the failure and the last output of the process.
    /// </summary>
    public string Report { get; init; } = message;
}
