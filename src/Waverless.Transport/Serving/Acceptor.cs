using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Waverless.Cluster;
using Waverless.Messaging;
using Waverless.Transport.Diagnostics;
using Waverless.Transport.Protocol;
using Waverless.Transport.Protocol.Protos;
using Waverless.Transport.Wires;

namespace Waverless.Transport.Serving;

/// <summary>Accepts the channels that other nodes open and assigns each to its session.</summary>
internal sealed class Acceptor(
    TransportNode node,
    WireSet wires,
    ITransportHandler handler,
    Action<NodeId, ByteString> connected
)
{
    /// <summary>
    /// Maximum number of links per node, including old links that have not ended yet.
    /// </summary>
    private const int LinksPerPeerMax = 8;

    private readonly Lock _gate = new();
    private readonly Dictionary<(NodeId, ulong), Session> _sessions = [];
    private readonly Dictionary<NodeId, PeerPosts> _posts = [];

    public void Accept(WireChannel channel)
    {
        channel.Traffic = node.Traffic;
        _ = ServeAsync(channel);
    }

    public void Tick(long now)
    {
        foreach (var session in Sessions())
        {
            session.Tick(now);
        }
    }

    public void Close()
    {
        foreach (var session in Sessions())
        {
            session.End(TransportErrorCode.Stopped, "The node is stopping.");
        }
    }

    private async Task ServeAsync(WireChannel channel)
    {
        using var patience = new CancellationTokenSource(
            node.Limits.HandshakeTimeout,
            node.Options.Time
        );
        try
        {
            var hello = await Handshake.ReceiveAsync(channel, node, patience.Token);
            var session = SessionOf(hello, channel.Peer);
            session.Check(hello.Purpose);
            session.BeginHandshake();
            try
            {
                await Handshake.AcceptAsync(
                    channel,
                    node,
                    Version(hello),
                    wires.IsDual,
                    patience.Token
                );
                session.Serve(channel, hello);
            }
            finally
            {
                session.EndHandshake();
            }
        }
        catch (WireException e) when (e.Code != TransportErrorCode.ConnectionLost)
        {
            node.Metrics.ReceiveRejected(e.Code);

            // A channel can arrive after its link has ended, for example because the other node stops.
            var isRoutine = node.IsStopped || e.Code == TransportErrorCode.Unreachable;
            var level = isRoutine ? LogLevel.Debug : LogLevel.Warning;
            var remote = $"node {channel.Peer}";
            Log.Refused(node.Logger, level, remote, e.Message);
            await RejectAsync(channel, e, patience.Token);
        }
        catch (Exception e) when (e is not (ObjectDisposedException or OutOfMemoryException))
        {
            // An IOException means that the other node has disconnected, usually because it stops.
            var level = e is IOException || node.IsStopped ? LogLevel.Debug : LogLevel.Warning;
            var remote = $"node {channel.Peer}";
            Log.Refused(node.Logger, level, remote, e.Message);
            channel.Abort(TransportErrorCode.Malformed);
        }
        catch (ObjectDisposedException)
        {
            channel.Abort(TransportErrorCode.Stopped);
        }
    }

    private static uint Version(Hello hello) =>
        ProtocolVersion.Supported.Negotiate(new(hello.VersionMin, hello.VersionMax))!.Value;

    private static async Task RejectAsync(
        WireChannel channel,
        WireException reason,
        CancellationToken ct
    )
    {
        try
        {
            await Handshake.RejectAsync(channel, reason.Code, reason.Message, ct);
            await channel.EndWritesAsync();
            // Wait until the other node closes the connection, so that it can read the rejection
            // first.
            await channel.ReadAsync(new byte[1], ct);
        }
        catch (Exception e)
            when (e is IOException or OperationCanceledException or ObjectDisposedException)
        {
            // Ignore the error. The other node has closed the connection without reading the
            // rejection.
        }

        channel.Abort(reason.Code);
    }

    /// <summary>
    /// Returns the session that a channel belongs to, and creates it if necessary.
    /// </summary>
    /// <exception cref="WireException">A new session is not allowed.</exception>
    private Session SessionOf(Hello hello, NodeId peer)
    {
        List<Session> replaced = [];
        Session session;
        lock (_gate)
        {
            if (_sessions.TryGetValue((peer, hello.Link), out var known))
            {
                return known;
            }

            if (node.IsStopped)
            {
                throw new WireException(TransportErrorCode.Stopped, "the transport is stopped");
            }

            if (hello.Purpose != Purpose.Requests)
            {
                throw new WireException(
                    TransportErrorCode.Unreachable,
                    "the channel's link is not open"
                );
            }

            // Only the first channel of a link has no generation. A late channel of a node's earlier run
            // must not start a session, which would end the session of the current run.
            if (hello.Generation != 0)
            {
                throw new WireException(TransportErrorCode.ConnectionLost, "the link has ended");
            }

            var others = _sessions.Values.Where(other => other.Peer == peer).ToList();
            replaced.AddRange(others.Where(other => !other.BootId.Equals(hello.Boot)));
            if (others.Count - replaced.Count >= LinksPerPeerMax || IsFull(others.Count > 0))
            {
                throw new WireException(
                    TransportErrorCode.Overloaded,
                    $"too many connections are open ({_sessions.Count})"
                );
            }

            if (!_posts.TryGetValue(peer, out var posts))
            {
                _posts.Add(peer, posts = new PeerPosts());
            }

            session = new Session(node, handler, peer, hello, posts, OnSessionEnded);
            _sessions.Add((peer, hello.Link), session);
        }

        foreach (var old in replaced)
        {
            old.End(TransportErrorCode.ConnectionLost, "The node has restarted.");
        }

        connected(peer, hello.Boot);
        return session;
    }

    private bool IsFull(bool isKnown) =>
        !isKnown
        && _sessions.Keys.Select(key => key.Item1).Distinct().Count() >= node.Limits.PeersMax;

    private void OnSessionEnded(Session session)
    {
        lock (_gate)
        {
            _sessions.Remove((session.Peer, session.Link));
            if (!_sessions.Keys.Any(key => key.Item1 == session.Peer))
            {
                _posts.Remove(session.Peer);
            }
        }
    }

    private Session[] Sessions()
    {
        lock (_gate)
        {
            return [.. _sessions.Values];
        }
    }
}
