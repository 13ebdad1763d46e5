using System.Buffers;
using System.Diagnostics;

namespace Waverless.Messaging;

/// <summary>A message to another node: a request, or a message without a reply.</summary>
/// <param name="Kind">
/// The kind of the message, which selects its handler. The transport does not interpret it.
/// </param>
/// <param name="Body">
/// The content. The transport limits its size. The sender can reuse the memory after the call has
/// completed. The receiver can read it until the handler has completed.
/// </param>
/// <param name="Timeout">
/// Maximum time that the sender waits for a reply. Null for the default of the transport. When the
/// timeout expires, the receiver's cancellation token is cancelled. The timeout is a duration, so the
/// nodes do not need synchronized clocks.
/// </param>
/// <param name="Trace">The trace context. The default value means that there is none.</param>
internal readonly record struct TransportMessage(
    ushort Kind,
    ReadOnlySequence<byte> Body,
    TimeSpan? Timeout = null,
    ActivityContext Trace = default
)
{
    /// <summary>
    /// Maximum time that a request waits for a connection to the node before it fails with
    /// <see cref="TransportErrorCode.Unreachable"/>. Null for the default of the transport.
    /// </summary>
    public TimeSpan? ConnectTimeout { get; init; }
}
