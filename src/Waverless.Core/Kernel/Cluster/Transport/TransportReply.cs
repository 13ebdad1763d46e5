using System.Buffers;
using System.Diagnostics.CodeAnalysis;

namespace Waverless.Messaging;

/// <summary>
/// The reply to a request, or the error that prevented a reply. The receiver must dispose the reply
/// once, after it has read the body.
/// </summary>
[SuppressMessage(
    "Performance",
    "CA1815:Override equals and operator equals on value types",
    Justification = "A reply owns its buffer, so two replies are never equal."
)]
internal readonly struct TransportReply : IDisposable
{
    private readonly IDisposable? _owner;

    /// <summary>Creates a successful reply.</summary>
    /// <param name="body">The content.</param>
    /// <param name="owner">
    /// Releases the memory of the body when it is disposed. Null if that is not necessary.
    /// </param>
    public TransportReply(ReadOnlySequence<byte> body, IDisposable? owner = null)
    {
        Body = body;
        _owner = owner;
    }

    /// <summary>Creates a failed reply.</summary>
    /// <param name="error">The error.</param>
    public TransportReply(TransportError error) => Error = error;

    /// <summary>The error. Null if the request succeeded.</summary>
    public TransportError? Error { get; }

    /// <summary>The content of the reply. It is valid until the reply is disposed.</summary>
    public ReadOnlySequence<byte> Body { get; }

    /// <summary>Releases the memory of the body.</summary>
    public void Dispose() => _owner?.Dispose();
}
