using Waverless.Cluster;

namespace Waverless.Messaging.Memory;

/// <summary>Both ends of a stream, and the relays that transfer bytes between them.</summary>
internal sealed class StreamPair
{
    private readonly MemoryTransport _client;
    private readonly MemoryTransport _server;
    private readonly StreamRelay _toServer;
    private readonly StreamRelay _toClient;
    private int _ended;

    public StreamPair(MemoryTransport client, MemoryTransport server, ushort kind)
    {
        (_client, _server) = (client, server);
        _toServer = new StreamRelay(client, server);
        _toClient = new StreamRelay(server, client);
        AtClient = new MemoryTransportStream(this, client, server, kind, _toServer, _toClient);
        AtServer = new MemoryTransportStream(this, server, client, kind, _toClient, _toServer);
    }

    public MemoryTransportStream AtClient { get; }

    public MemoryTransportStream AtServer { get; }

    /// <summary>Returns whether a node is at one end of the stream.</summary>
    public bool HasEndpoint(NodeId node) => _client.Local.Id == node || _server.Local.Id == node;

    /// <summary>Starts to transfer bytes.</summary>
    public void Begin()
    {
        foreach (var relay in new[] { _toServer, _toClient })
        {
            _ = Task.Factory.StartNew(
                () => RunAsync(relay),
                CancellationToken.None,
                TaskCreationOptions.DenyChildAttach,
                _client.Network.Scheduler
            );
        }
    }

    /// <summary>Aborts the stream in both directions.</summary>
    public void Abort(NodeId at, TransportErrorCode code) =>
        Abort(
            new TransportStreamException(
                new TransportError(code, at, $"node {at} has ended the stream: {code}")
            )
        );

    /// <summary>
    /// Ends the stream because one of its nodes stops. If <paramref name="silently"/> is true, the
    /// other node is not notified and sees the stream time out. Otherwise, the stream fails
    /// immediately on both nodes.
    /// </summary>
    public void Close(MemoryStreams whose, bool silently)
    {
        var (gone, other) = whose == _client.Streams ? (_client, _server) : (_server, _client);
        other.Streams.Remove(this);
        var lost = MemoryStreams.Failure(
            TransportErrorCode.ConnectionLost,
            other.Local.Id,
            $"{gone.Local} has stopped"
        );
        if (silently)
        {
            var timeline = gone.Network.Timeline;
            timeline.Schedule(timeline.Now + other.Options.IdleTimeout, () => Abort(lost));
        }
        else
        {
            Abort(lost);
        }
    }

    private void Abort(TransportStreamException error)
    {
        _toServer.Abort(error);
        _toClient.Abort(error);
    }

    private async Task RunAsync(StreamRelay relay)
    {
        try
        {
            await relay.RunAsync();
        }
        catch (TransportStreamException error)
        {
            Abort(error);
        }

        if (Interlocked.Increment(ref _ended) == 2)
        {
            lock (_client.Network.Gate)
            {
                _client.Streams.Remove(this);
                _server.Streams.Remove(this);
            }
        }
    }
}
