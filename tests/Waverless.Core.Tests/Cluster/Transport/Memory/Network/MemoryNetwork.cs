using Waverless.Cluster;

namespace Waverless.Messaging.Memory;

/// <summary>
/// Simulates a network with faults between nodes in one process. All events depend only on the
/// given clock, schedulers and random generator, so tests are reproducible. Nodes do not share
/// objects. Thread-safe.
/// </summary>
/// <param name="time">The clock of the network.</param>
/// <param name="scheduler">
/// Runs the network's own work. It must not be the scheduler of a node.
/// </param>
/// <param name="random">Determines when faults occur. Only the network may use this generator.</param>
internal sealed class MemoryNetwork(TimeProvider time, TaskScheduler scheduler, Random random)
{
    private readonly Dictionary<(string Host, int Port), MemoryTransport> _listening = [];
    private readonly Dictionary<(NodeId From, NodeId To), MemoryLink> _links = [];
    private readonly Dictionary<NodeId, TimeSpan> _slow = [];
    private MemoryTimeline? _timeline;

    /// <summary>
    /// Protects the network and all transports. Hold it only for short operations.
    /// </summary>
    public Lock Gate { get; } = new();

    public TimeProvider Time => time;

    public TaskScheduler Scheduler => scheduler;

    /// <summary>
    /// Default faults, for links that were not configured with <see cref="SetFaults"/>.
    /// </summary>
    public LinkFaults Faults { get; set; } = LinkFaults.None;

    /// <summary>
    /// Called for each message before the network decides whether to drop it. <see cref="Gate"/> is
    /// held during the call.
    /// </summary>
    public Action<MemoryPacket>? Sent { get; set; }

    /// <summary>
    /// Called with exceptions that handlers of one-way messages and streams throw.
    /// </summary>
    public Action<NodeId, Exception>? Failed { get; set; }

    /// <summary>
    /// Time after which other nodes close their connections to a node that sends nothing, as real
    /// transports do. Null for never.
    /// </summary>
    public TimeSpan? SilenceTimeout { get; set; }

    /// <summary>Timeout for connecting to a node that does not respond.</summary>
    public TimeSpan HandshakeTimeout { get; set; } = TimeSpan.FromSeconds(3);

    /// <summary>Nodes from and to which no connection can be opened.</summary>
    public HashSet<NodeId> Isolated { get; } = [];

    /// <summary>Number of lost messages.</summary>
    public long Lost { get; private set; }

    public MemoryTimeline Timeline => _timeline ??= new MemoryTimeline(time, Gate);

    /// <summary>
    /// Creates the transport of a node. Other nodes can reach it once it listens. To simulate a
    /// restart, call this again with the address of a node that has crashed or stopped.
    /// </summary>
    public MemoryTransport Join(
        NodeAddress local,
        TaskScheduler node,
        MemoryTransportOptions? options = null
    ) => new(this, local, node, options ?? new MemoryTransportOptions());

    /// <summary>
    /// Sets the faults for messages from one node to another. Null restores the default,
    /// <see cref="Faults"/>.
    /// </summary>
    public void SetFaults(NodeId from, NodeId to, LinkFaults? faults)
    {
        lock (Gate)
        {
            Link(from, to).Faults = faults;
        }
    }

    /// <summary>Blocks all messages in one direction.</summary>
    public void CutOneWay(NodeId from, NodeId to) => SetCut(from, to, isCut: true);

    /// <summary>Blocks all messages between two sets of nodes.</summary>
    public void Cut(IReadOnlyCollection<NodeId> some, IReadOnlyCollection<NodeId> others)
    {
        foreach (var one in some)
        {
            foreach (var other in others)
            {
                CutOneWay(one, other);
                CutOneWay(other, one);
            }
        }
    }

    /// <summary>Unblocks messages from one node to another.</summary>
    public void Heal(NodeId from, NodeId to) => SetCut(from, to, isCut: false);

    /// <summary>Unblocks messages between all nodes. Other faults remain.</summary>
    public void Heal()
    {
        lock (Gate)
        {
            foreach (var link in _links.Values)
            {
                link.IsCut = false;
            }
        }
    }

    /// <summary>
    /// Resets the connections between two running nodes. Messages in transit are lost. Messages
    /// sent after the reset are delivered normally.
    /// </summary>
    public void Reset(NodeId one, NodeId other)
    {
        lock (Gate)
        {
            Link(one, other).Resets++;
            Link(other, one).Resets++;
            OnNodes(one, transport => transport.Disconnect(other));
            OnNodes(other, transport => transport.Disconnect(one));
        }
    }

    /// <summary>Delays all messages that a node sends or receives.</summary>
    public void SetSlow(NodeId node, TimeSpan delay)
    {
        lock (Gate)
        {
            _slow[node] = delay;
        }
    }

    /// <summary>
    /// Suspends a node as SIGSTOP does. The node neither sends nor handles messages, and incoming
    /// messages wait.
    /// </summary>
    public void Hang(NodeId node) =>
        OnNodes(
            node,
            transport =>
            {
                transport.Hang();
                ScheduleDisconnect(transport);
            }
        );

    /// <summary>
    /// Resumes a suspended node as SIGCONT does. The node handles the waiting messages.
    /// </summary>
    public void Resume(NodeId node) => OnNodes(node, static transport => transport.Resume());

    /// <summary>
    /// Simulates a crash of a node's process. Its messages in transit are lost, and connections to
    /// it are refused until it joins again.
    /// </summary>
    /// <param name="node">The node.</param>
    /// <param name="silently">
    /// Whether the whole machine crashes. Connections to it then time out and are not refused.
    /// </param>
    public void Crash(NodeId node, bool silently = false) =>
        OnNodes(
            node,
            transport =>
            {
                transport.Close(silently);
                if (silently)
                {
                    ScheduleDisconnect(transport);
                }
            }
        );

    /// <summary>
    /// Returns the last transport that listened on an address. Null if there was none.
    /// </summary>
    public MemoryTransport? Find(NodeAddress address) =>
        _listening.GetValueOrDefault((address.Host, address.Port));

    /// <summary>
    /// Registers a listening transport. Returns false if the address is already in use.
    /// </summary>
    public bool TryListen(MemoryTransport transport)
    {
        var key = (transport.Local.Host, transport.Local.Port);
        if (_listening.TryGetValue(key, out var other) && !other.IsClosed)
        {
            return false;
        }

        _listening[key] = transport;
        return true;
    }

    /// <summary>Notifies all listening transports that <paramref name="peer"/> was closed.</summary>
    public void RemovePeer(MemoryTransport peer)
    {
        foreach (var transport in _listening.Values)
        {
            transport.RemovePeer(peer);
        }
    }

    /// <summary>
    /// Sends a message. If the receiver has crashed, the message is refused or lost.
    /// </summary>
    public void Transmit(MemoryPacket packet, Action arrived, Action? refused = null)
    {
        if (packet.From.IsClosed && !packet.IsClose)
        {
            return;
        }

        if (packet.From.IsHung && !packet.IsClose)
        {
            packet.From.Hold(() => Transmit(packet, arrived, refused));
            return;
        }

        Sent?.Invoke(packet);
        if (!TrySchedule(packet, arrived, refused))
        {
            Lost++;
            packet.Lost?.Invoke();
            return;
        }

        var link = Link(packet.From.Local.Id, packet.To.Local.Id);
        if (
            packet.Duplicating is { } again
            && MemoryLink.Happens((link.Faults ?? Faults).Duplicate, random)
        )
        {
            again();
            if (!TrySchedule(packet, arrived, refused))
            {
                packet.Lost?.Invoke();
            }
        }
    }

    /// <summary>
    /// Closes the connections to an unresponsive node after <c>SilenceTimeout</c>, unless the node
    /// resumes before then.
    /// </summary>
    private void ScheduleDisconnect(MemoryTransport silent)
    {
        if (SilenceTimeout is not { } after)
        {
            return;
        }

        var silence = silent.ResumeCount;
        Timeline.Schedule(
            Timeline.Now + after,
            () =>
            {
                if (silent.ResumeCount != silence || Find(silent.Local) != silent)
                {
                    return;
                }

                silent.IsUnresponsive = true;
                foreach (var other in _listening.Values.ToArray())
                {
                    if (other != silent && !other.IsClosed)
                    {
                        other.Disconnect(silent.Local.Id);
                    }
                }
            }
        );
    }

    private bool TrySchedule(MemoryPacket packet, Action arrived, Action? refused)
    {
        var (from, to) = (packet.From.Local.Id, packet.To.Local.Id);
        var link = Link(from, to);
        var faults = link.Faults ?? Faults;
        if (link.ShouldDrop(faults, random))
        {
            return false;
        }

        var at = link.Arrival(faults, Timeline.Now, packet.Bytes, random);
        at += _slow.GetValueOrDefault(from) + _slow.GetValueOrDefault(to);
        var resets = link.Resets;
        Timeline.Schedule(
            packet.IsPost ? link.OrderAfterPosts(at) : at,
            () =>
            {
                if (link.Resets == resets || packet.IsClose)
                {
                    packet.To.Receive(packet, arrived, refused);
                    return;
                }

                Lost++;
                (packet.Broken ?? packet.Lost)?.Invoke();
            }
        );
        return true;
    }

    private void SetCut(NodeId from, NodeId to, bool isCut)
    {
        lock (Gate)
        {
            Link(from, to).IsCut = isCut;
        }
    }

    private MemoryLink Link(NodeId from, NodeId to)
    {
        if (!_links.TryGetValue((from, to), out var link))
        {
            _links[(from, to)] = link = new MemoryLink();
        }

        return link;
    }

    private void OnNodes(NodeId node, Action<MemoryTransport> action)
    {
        lock (Gate)
        {
            foreach (var transport in _listening.Values.ToArray())
            {
                if (transport.Local.Id == node && !transport.IsClosed)
                {
                    action(transport);
                }
            }
        }
    }
}
