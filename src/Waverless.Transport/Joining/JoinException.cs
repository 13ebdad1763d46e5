namespace Waverless.Transport.Joining;

/// <summary>
/// Thrown if a node could not join a cluster, or if no join token could be issued.
/// </summary>
internal sealed class JoinException : IOException
{
    /// <summary>Creates an exception.</summary>
    /// <param name="error">Reason for the failure.</param>
    /// <param name="message">Error message.</param>
    /// <param name="inner">Exception that caused the failure. Null if there is none.</param>
    public JoinException(JoinError error, string message, Exception? inner = null)
        : base(message, inner) => Error = error;

    /// <summary>Reason for the failure.</summary>
    public JoinError Error { get; }
}
