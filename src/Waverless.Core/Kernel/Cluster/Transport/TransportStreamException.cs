namespace Waverless.Messaging;

/// <summary>Thrown when a stream between nodes fails.</summary>
internal sealed class TransportStreamException : IOException
{
    /// <summary>Creates an exception for a failed stream.</summary>
    /// <param name="error">The error.</param>
    public TransportStreamException(TransportError error)
        : base(error?.Message) => Error = error!;

    /// <summary>The error that caused the stream to fail.</summary>
    public TransportError Error { get; }
}
