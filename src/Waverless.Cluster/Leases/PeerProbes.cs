using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Peers;
using Waverless.Cluster.Updates;
using Waverless.Messaging;

namespace Waverless.Cluster.Leases;

/// <summary>
/// Checks the connections to the other registered nodes. A node can renew its registration in the
/// database although no other node can reach it. Thread-safe.
/// </summary>
/// <param name="parts">The dependencies.</param>
/// <param name="changed">Called when a node has become reachable or unreachable.</param>
internal sealed class PeerProbes(LeaseParts parts, Action changed)
{
    /// <summary>Failed probes after which a node that was never reached counts as unreachable.</summary>
    private const int FirstFailuresMax = 3;

    /// <summary>Failed probes in a row after which a reachable node counts as unreachable.</summary>
    private const int FailuresMax = 5;

    /// <summary>Time between the probes of a reachable node.</summary>
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly Dictionary<NodeId, Peer> _peers = [];

    /// <summary>The nodes that are running but cannot be reached.</summary>
    public List<NodeId> Unreachable
    {
        get
        {
            lock (_gate)
            {
                return [.. _peers.Where(peer => peer.Value.Error is not null).Select(p => p.Key)];
            }
        }
    }

    private TimeSpan ProbeTimeout => parts.Peers.Deadlines.ProbeTimeout;

    /// <summary>Returns whether a probe has reached a node, and the node is still reachable.</summary>
    public bool IsReached(NodeId node)
    {
        lock (_gate)
        {
            return _peers.GetValueOrDefault(node)?.IsReached == true;
        }
    }

    /// <summary>Returns why a node is unreachable. Null if it is reachable or that is unknown.</summary>
    public string? ErrorOf(NodeId node)
    {
        lock (_gate)
        {
            return _peers.GetValueOrDefault(node)?.Error;
        }
    }

    public void Serve(PeerRequests requests) =>
        requests.OnRequest(ClusterMessages.Reach, ReachRequest.Parser, HandleAsync);

    /// <summary>Starts the probes that are due.</summary>
    public void Probe(Roster roster)
    {
        var due = new List<(RosterNode, Peer)>();
        lock (_gate)
        {
            foreach (var gone in _peers.Keys.Where(id => roster.Find(id) is null).ToList())
            {
                _peers.Remove(gone);
            }

            foreach (var node in roster.Nodes.Where(n => n.IsLive && n.Id != roster.Self.Id))
            {
                if (!_peers.TryGetValue(node.Id, out var peer))
                {
                    _peers[node.Id] = peer = new Peer { Heartbeat = node.Registration.Heartbeat };
                }

                if (IsDue(peer, node))
                {
                    (peer.IsProbing, peer.ProbedAt) = (true, parts.Time.GetTimestamp());
                    due.Add((node, peer));
                }
            }
        }

        // A node without shards also checks the opposite direction, before it accepts any shard.
        var self = roster.Self.Registration.Node.Address;
        var request = roster.Self.IsOwner
            ? new ReachRequest()
            : new ReachRequest { Host = self.Host, Port = self.Port };
        foreach (var (node, peer) in due)
        {
            parts.Start(() => ProbeAsync(node.Registration, peer, request));
        }
    }

    private bool IsDue(Peer peer, RosterNode node) =>
        !peer.IsProbing
        && (
            !peer.IsReached
            || (
                !node.Registration.IsLeaving
                && (peer.Failures > 0 || parts.Time.GetElapsedTime(peer.ProbedAt) >= ProbeInterval)
            )
        );

    private async Task ProbeAsync(RegisteredNode node, Peer peer, ReachRequest request)
    {
        // Any answer proves the connection.
        var response = await SendAsync(node.Id, request, ProbeTimeout * 2);
        var error = response.Reply is { HasError: true } reply
            ? $"Node {node.Id} cannot connect to this node: {reply.Error}"
            : ErrorOf(response);
        bool wasReached;
        string? before;
        string? after;
        lock (_gate)
        {
            (wasReached, before, peer.IsProbing) = (peer.IsReached, peer.Error, false);
            peer.Record(error, node.Heartbeat);
            after = peer.Error;
        }

        if (parts.Stopping.IsCancellationRequested)
        {
            return;
        }

        if (before is null && after is not null)
        {
            LeaseLog.PeerUnreachable(parts.Logger, node.Node.Address, after);
            changed();
        }
        else if (!wasReached && error is null)
        {
            if (before is not null)
            {
                LeaseLog.PeerReachable(parts.Logger, node.Node.Address);
            }

            changed();
        }
    }

    private async ValueTask<TransportReply> HandleAsync(
        NodeId from,
        ReachRequest request,
        TimeSpan? timeout,
        CancellationToken ct
    )
    {
        var reply = new ReachReply();
        if (request.Host.Length > 0)
        {
            // The sender may have registered after this node has last read the registry.
            if (parts.PeerDirectory.Find(from) is null)
            {
                parts.PeerDirectory.Set(new NodeAddress(from, request.Host, request.Port));
            }

            if (ErrorOf(await SendAsync(from, new ReachRequest(), ProbeTimeout)) is { } error)
            {
                reply.Error = error;
            }
        }

        return PeerCodec.Reply(reply);
    }

    private ValueTask<PeerResponse<ReachReply>> SendAsync(
        NodeId to,
        ReachRequest request,
        TimeSpan timeout
    ) =>
        parts.Peers.RequestAsync(
            to,
            ClusterMessages.Reach,
            request,
            ReachReply.Parser,
            timeout,
            parts.Stopping,
            connectTimeout: ProbeTimeout
        );

    private static string? ErrorOf(PeerResponse<ReachReply> response) =>
        response.Error is { Code: not TransportErrorCode.Overloaded } error ? error.Message : null;

    private sealed class Peer
    {
        public bool IsProbing { get; set; }

        public long ProbedAt { get; set; }

        /// <summary>The node's heartbeat at the last probe.</summary>
        public long Heartbeat { get; set; }

        public int Failures { get; private set; }

        public bool IsReached { get; private set; }

        public string? Error { get; private set; }

        public void Record(string? error, long heartbeat)
        {
            if (error is null)
            {
                (Failures, IsReached, Error) = (0, true, null);
            }
            else if (
                // A failure counts only while the node renews its registration. Otherwise, the node
                // has crashed or is frozen, and loses its shards anyway.
                heartbeat != Heartbeat
                && ++Failures >= (IsReached ? FailuresMax : FirstFailuresMax)
            )
            {
                (IsReached, Error) = (false, error);
            }

            Heartbeat = heartbeat;
        }
    }
}
