using System.IO.Pipelines;
using Waverless.Cluster;

namespace Waverless.Messaging;

/// <summary>
/// A duplex byte stream to another node, with backpressure in both directions. It is used for large
/// payloads, direct calls, app code and replication. Each direction is completed separately.
/// </summary>
internal abstract class TransportStream : IDuplexPipe, IAsyncDisposable
{
    /// <summary>The kind of the stream, as specified by the node that opened it.</summary>
    public abstract ushort Kind { get; }

    /// <summary>The id of the other node.</summary>
    public abstract NodeId Peer { get; }

    /// <summary>
    /// Reads the data from the other node until that node completes its output. Throws a
    /// <see cref="TransportStreamException"/> if the stream is reset or the connection is lost.
    /// </summary>
    public abstract PipeReader Input { get; }

    /// <summary>
    /// Writes data to the other node. Flushing waits while the other node does not read.
    /// </summary>
    public abstract PipeWriter Output { get; }

    /// <summary>Ends both directions immediately, without waiting for the other node.</summary>
    /// <param name="code">The reason, which is sent to the other node.</param>
    public abstract void Abort(TransportErrorCode code);

    /// <summary>
    /// Closes the stream. If a direction was not completed, the stream is aborted. Does not wait
    /// for the other node.
    /// </summary>
    public abstract ValueTask DisposeAsync();
}
