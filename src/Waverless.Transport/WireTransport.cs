using System.Collections.Concurrent;
using Google.Protobuf;
using Waverless.Cluster;
using Waverless.Messaging;
using Waverless.Transport.Diagnostics;
using Waverless.Transport.Peers;
using Waverless.Transport.Serving;
using Waverless.Transport.Wires;

namespace Waverless.Transport;

/// <summary>Sends messages and streams between nodes over QUIC or TCP.</summary>
internal sealed class WireTransport : ITransport
{
    private readonly TransportNode _node;
    private readonly WireSet _wires;
    private readonly ConcurrentDictionary<NodeId, Peer> _peers = new();
    private readonly ITimer _ticks;
    private Acceptor? _acceptor;
    private NodeAddress? _local;
    private int _isTicking;

    /// <summary>Creates a transport that does not listen yet.</summary>
    /// <param name="options">Options of the node.</param>
    /// <param name="wires">The protocols. The transport disposes them.</param>
    public WireTransport(TransportOptions options, WireSet wires)
    {
        (_node, _wires) = (new TransportNode(options), wires);
        _node.Metrics.ObservePeers(() => Connections.Select(connection => connection.Choice));
        var period = TransportNode.TickInterval;
        _ticks = options.Time.CreateTimer(_ => Tick(), null, period, period);
    }

    public string Name => _wires.Preferred.Name;

    /// <summary>The open connections from this node, in the order of the node ids.</summary>
    public IEnumerable<(NodeId Node, ProtocolChoice Choice)> Connections =>
        from peer in _peers
        let choice = peer.Value.Choice
        where choice is not null
        orderby peer.Key.Value
        select (peer.Key, choice);

    public NodeAddress Local =>
        _local ?? throw new InvalidOperationException("The transport is not listening yet.");

    public async ValueTask ListenAsync(ITransportHandler handler, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(handler);
        if (_acceptor is not null)
        {
            throw new InvalidOperationException("The transport is already listening.");
        }

        _acceptor = new Acceptor(_node, _wires, handler, OnPeerConnected);
        var port = await _wires.ListenAsync(_acceptor.Accept, ct);
        var options = _node.Options;
        var host = options.AdvertisedHost ?? options.Listen.Address.ToString();
        _local = new NodeAddress(_node.Id, host, port);
        var (names, reason) = (_wires.ListenerNames, TransportSelection.Explain(_wires.Choice));
        Log.Listening(_node.Logger, names, _local, reason);
    }

    public ValueTask<TransportReply> SendAsync(
        NodeAddress to,
        TransportMessage message,
        CancellationToken ct
    )
    {
        ArgumentNullException.ThrowIfNull(to);
        var timeout = message.Timeout ?? _node.Limits.RequestTimeout;
        return
            !ct.IsCancellationRequested
            && _peers.TryGetValue(to.Id, out var peer)
            && peer.Address == to
            && peer.Current is { } link
            ? link.SendAsync(message, timeout, ct)
            : ConnectAndSendAsync(to, message, timeout, ct);
    }

    public async ValueTask<TransportError?> PostAsync(
        NodeAddress to,
        TransportMessage message,
        CancellationToken ct
    )
    {
        ArgumentNullException.ThrowIfNull(to);
        var found = await LinkAsync(to, _node.Limits.RequestTimeout, ct);
        return found.Link is { } link ? await link.PostAsync(message, ct) : found.Error;
    }

    public async ValueTask<TransportStream> ConnectAsync(
        NodeAddress to,
        ushort kind,
        CancellationToken ct
    )
    {
        ArgumentNullException.ThrowIfNull(to);
        var found = await LinkAsync(to, _node.Limits.RequestTimeout, ct);
        ct.ThrowIfCancellationRequested();
        return found.Link is { } link
            ? await link.OpenStreamAsync(kind, ct)
            : throw new TransportStreamException(found.Error!);
    }

    public async ValueTask DisposeAsync()
    {
        if (_node.IsStopped)
        {
            return;
        }

        _node.IsStopped = true;
        await _ticks.DisposeAsync();
        foreach (var peer in _peers.Values)
        {
            peer.Close(Stopped());
        }

        _acceptor?.Close();
        await _wires.DisposeAsync();
    }

    private async ValueTask<TransportReply> ConnectAndSendAsync(
        NodeAddress to,
        TransportMessage message,
        TimeSpan timeout,
        CancellationToken ct
    )
    {
        var began = _node.Now;
        var wait = message.ConnectTimeout is { } most && most < timeout ? most : timeout;
        var found = await LinkAsync(to, wait, ct);
        if (found.Link is not { } link)
        {
            return new TransportReply(found.Error!);
        }

        var rest = timeout - _node.Since(began);
        return await link.SendAsync(message, rest > TimeSpan.Zero ? rest : TimeSpan.Zero, ct);
    }

    /// <summary>Returns the link to a node, or the error if there is none.</summary>
    private async ValueTask<LinkOrError> LinkAsync(
        NodeAddress to,
        TimeSpan timeout,
        CancellationToken ct
    )
    {
        if (_node.IsStopped)
        {
            return new LinkOrError(null, Stopped());
        }

        if (PeerAt(to) is not { } peer)
        {
            var reason = $"{to}: the limit of {_node.Limits.PeersMax} nodes has been reached.";
            return new LinkOrError(null, _node.Error(TransportErrorCode.Overloaded, reason));
        }

        try
        {
            ct.ThrowIfCancellationRequested();
            if (peer.ConnectAsync() is { } connecting)
            {
                return await connecting.WaitAsync(timeout, _node.Options.Time, ct);
            }

            _peers.TryRemove(new(to.Id, peer));
            return await LinkAsync(to, timeout, ct);
        }
        catch (OperationCanceledException)
        {
            var reason = $"{to}: the call was cancelled.";
            return new LinkOrError(null, _node.Error(TransportErrorCode.Cancelled, reason));
        }
        catch (TimeoutException)
        {
            var reason = $"{to}: not connected within the timeout.";
            return new LinkOrError(null, _node.Error(TransportErrorCode.Unreachable, reason));
        }
    }

    /// <summary>
    /// Returns the connection state of a node. Null if the maximum number of nodes is reached.
    /// </summary>
    private Peer? PeerAt(NodeAddress to)
    {
        while (true)
        {
            if (!_peers.TryGetValue(to.Id, out var known))
            {
                if (_peers.Count >= _node.Limits.PeersMax && !TryMakeRoom())
                {
                    return null;
                }

                known = _peers.GetOrAdd(to.Id, _ => new Peer(_node, _wires, to));
            }

            if (known.Address == to)
            {
                return known;
            }

            var moved = new Peer(_node, _wires, to);
            if (_peers.TryUpdate(to.Id, moved, known))
            {
                known.Close(
                    _node.Error(
                        TransportErrorCode.ConnectionLost,
                        $"{known.Address} moved to {to}."
                    )
                );
                return moved;
            }
        }
    }

    /// <summary>Evicts the nodes without a connection. With PostgreSQL, each start has a new id.</summary>
    private bool TryMakeRoom()
    {
        foreach (var entry in _peers)
        {
            if (entry.Value.TryEvict())
            {
                _peers.TryRemove(entry);
            }
        }

        return _peers.Count < _node.Limits.PeersMax;
    }

    /// <summary>
    /// Ends a QUIC link to an earlier run of a node. The operating system closes only the TCP connections
    /// of a killed process.
    /// </summary>
    private void OnPeerConnected(NodeId id, ByteString bootId)
    {
        if (
            _peers.TryGetValue(id, out var peer)
            && peer.Current is { Wire.Name: "quic" } link
            && link.PeerBootId != bootId
        )
        {
            link.End(link.Error(TransportErrorCode.ConnectionLost, "the node has restarted"));
        }
    }

    private TransportError Stopped() =>
        _node.Error(TransportErrorCode.Stopped, "The transport is stopped.");

    private void Tick()
    {
        if (Interlocked.Exchange(ref _isTicking, 1) != 0)
        {
            return;
        }

        var now = _node.Now;
        foreach (var (_, peer) in _peers)
        {
            peer.Tick(now);
        }

        _acceptor?.Tick(now);
        Volatile.Write(ref _isTicking, 0);
    }
}
