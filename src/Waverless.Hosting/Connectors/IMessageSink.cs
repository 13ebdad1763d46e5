namespace Waverless.Hosting.Connectors;

/// <summary>Sends messages to another system, such as an exchange of a broker. Must be thread-safe.</summary>
public interface IMessageSink
{
    /// <summary>Sends a message, and returns when the other system has confirmed it.</summary>
    /// <remarks>
    /// Messages with the same ordering key are sent one at a time. An exception fails the attempt, and
    /// after the last attempt the message becomes a dead letter.
    /// </remarks>
    /// <param name="message">The message.</param>
    /// <param name="ct">Cancelled at the function's timeout, or when the host stops.</param>
    /// <exception cref="SinkUnavailableException">The message waits, and uses no attempt.</exception>
    ValueTask SendAsync(ConnectorMessage message, CancellationToken ct);
}

/// <summary>Thrown by a sink whose system cannot be reached. Messages wait until it is back.</summary>
/// <param name="message">Says what is unreachable, and why.</param>
/// <param name="innerException">The cause. Null if there is none.</param>
public sealed class SinkUnavailableException(string message, Exception? innerException)
    : Exception(message, innerException);
