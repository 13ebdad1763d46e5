using System.Collections.Concurrent;
using Waverless.Messaging;

namespace Waverless.Cli.Children.Cuts;

/// <summary>
/// Simulates a network failure of one node. While the network is cut, all messages from and to the
/// node are lost without an error, as if its cable were unplugged. Thread-safe.
/// </summary>
internal sealed class CutNetwork
{
    private readonly ConcurrentDictionary<TransportStream, bool> _streams = new();
    private volatile bool _isCut;

    public bool IsCut => _isCut;

    /// <summary>
    /// Wraps a node's transport, so that its messages are lost while the network is cut.
    /// </summary>
    public ITransport Wrap(ITransport transport) => new CutTransport(transport, this);

    public void Cut()
    {
        _isCut = true;
        foreach (var stream in _streams.Keys)
        {
            stream.Abort(TransportErrorCode.ConnectionLost);
        }
    }

    public void Heal() => _isCut = false;

    /// <summary>Registers a new stream, which is aborted when a network failure is simulated.</summary>
    public void Register(TransportStream stream)
    {
        _streams.TryAdd(stream, true);
        if (_isCut)
        {
            stream.Abort(TransportErrorCode.ConnectionLost);
        }
    }

    public void Unregister(TransportStream stream) => _streams.TryRemove(stream, out _);
}
