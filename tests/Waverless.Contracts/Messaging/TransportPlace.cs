using Waverless.Cluster;
using Waverless.Messaging;

namespace Waverless.Contracts.Messaging;

/// <summary>Creates the transports of one test cluster.</summary>
public abstract class TransportPlace : IAsyncDisposable
{
    /// <summary>Creates the transport of a node without starting it.</summary>
    /// <param name="node">Id of the node.</param>
    /// <param name="limits">Limits that the test reaches.</param>
    /// <param name="port">Port to listen on. 0 for any free port.</param>
    /// <param name="skew">Time by which the node's clock is ahead.</param>
    internal abstract ITransport Make(
        NodeId node,
        TransportPlaceLimits limits,
        int port = 0,
        TimeSpan skew = default
    );

    /// <summary>Returns an address without a listener.</summary>
    internal abstract NodeAddress Nowhere(NodeId node);

    /// <inheritdoc/>
    public virtual ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        return ValueTask.CompletedTask;
    }
}
