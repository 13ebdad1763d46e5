using System.IO.Pipelines;
using Waverless.Cluster;
using Waverless.Messaging;

namespace Waverless.Cli.Children.Cuts;

/// <summary>A stream that is aborted when the network is cut.</summary>
internal sealed class CutStream : TransportStream
{
    private readonly TransportStream _inner;
    private readonly CutNetwork _network;

    public CutStream(TransportStream inner, CutNetwork network)
    {
        (_inner, _network) = (inner, network);
        network.Register(inner);
    }

    public override ushort Kind => _inner.Kind;

    public override NodeId Peer => _inner.Peer;

    public override PipeReader Input => _inner.Input;

    public override PipeWriter Output => _inner.Output;

    public override void Abort(TransportErrorCode code) => _inner.Abort(code);

    public override ValueTask DisposeAsync()
    {
        _network.Unregister(_inner);
        return _inner.DisposeAsync();
    }
}
