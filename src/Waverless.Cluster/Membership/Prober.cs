using Waverless.Cluster.Messages;
using Waverless.Messaging;

namespace Waverless.Cluster.Membership;

/// <summary>
/// The failure detector of SWIM. Probes a node directly, and then through other nodes. If the node
/// responds to neither probe, it is marked as suspected.
/// </summary>
internal sealed class Prober(
    MembershipOptions options,
    MemberTable table,
    LocalMember self,
    LocalHealth health,
    Messenger messenger,
    ProbeOrder order,
    IMembershipOutput output
)
{
    private readonly Dictionary<ulong, Probe> _probes = [];
    private readonly Dictionary<ulong, Relay> _relays = [];
    private readonly List<ulong> _ended = [];
    private ulong _sequence;
    private TimeSpan _next;

    /// <summary>
    /// Called when a node has not responded to a probe. Receives a record that marks the node as
    /// suspected.
    /// </summary>
    public required Action<TimeSpan, MemberRecord> Failed { get; init; }

    public TimeSpan Due
    {
        get
        {
            var due = _next;
            foreach (var probe in _probes.Values)
            {
                due = probe.Due < due ? probe.Due : due;
            }

            foreach (var relay in _relays.Values)
            {
                due = relay.Due < due ? relay.Due : due;
            }

            return due;
        }
    }

    public void Tick(TimeSpan now)
    {
        EndProbes(now);
        EndRelays(now);
        if (now < _next)
        {
            return;
        }

        _next = now + health.Scale(options.ProbePeriod);
        if (table.Present == 0)
        {
            // With no other nodes to probe, there is no evidence that this node is slow, so its health
            // score improves.
            health.Improve();
        }
        else if (order.Next(entry => !IsProbed(entry)) is { } target)
        {
            Begin(now, target.Record);
        }
    }

    /// <summary>
    /// Pings a node outside of the regular probes. A missing response has no consequences.
    /// </summary>
    public void Ping(MemberRecord target) =>
        messenger.Send(
            target.Profile.Address,
            ClusterMessages.Ping,
            messenger.Compose() with
            {
                Boot = target.Boot,
            },
            target.IfAccused
        );

    /// <summary>
    /// Responds to a ping. <paramref name="sender"/> is this node's record of the pinging node.
    /// </summary>
    /// <remarks>
    /// The response includes this record if it contradicts the ping, so that the pinging node can
    /// react. A record contradicts the ping if it has a higher boot number or says that the pinging
    /// node is not alive.
    /// </remarks>
    public void OnPing(MembershipMessage ping, MemberRecord? sender) =>
        messenger.Send(
            ping.From.Profile.Address,
            ClusterMessages.Ack,
            messenger.Compose() with
            {
                Sequence = ping.Sequence,
                Boot = self.Record.Boot,
                Subject = self.Record.Profile.Address,
            },
            sender is not null && sender.Boot > ping.From.Boot ? sender : sender?.IfAccused
        );

    public void OnAck(TimeSpan now, MembershipMessage ack)
    {
        if (ack.Subject is not { } subject)
        {
            return;
        }

        if (_relays.Remove(ack.Sequence, out var relay))
        {
            messenger.Send(
                relay.Origin,
                ClusterMessages.Ack,
                messenger.Compose() with
                {
                    Sequence = relay.OriginSequence,
                    Boot = ack.Boot,
                    Subject = subject,
                }
            );
        }
        else if (
            _probes.TryGetValue(ack.Sequence, out var probe)
            && probe.Target.Id == subject.Id
            && probe.Target.Boot == ack.Boot
        )
        {
            _probes.Remove(ack.Sequence);
            health.Improve();
            output.Probed(subject.Id, now - probe.SentAt, ack.From.Id == subject.Id);
        }
    }

    public void OnPingRequest(TimeSpan now, MembershipMessage request)
    {
        if (request.Subject is not { } subject || _relays.Count >= options.MembersMax)
        {
            return;
        }

        _relays[++_sequence] = new Relay(
            request.From.Profile.Address,
            request.Sequence,
            now + options.ProbeTimeout
        )
        {
            Deadline = now + options.ProbeDeadline,
        };
        table.TryGet(subject.Id, out var entry);
        messenger.Send(
            subject,
            ClusterMessages.Ping,
            messenger.Compose() with
            {
                Sequence = _sequence,
                Boot = request.Boot,
            },
            entry?.Record.IfAccused
        );
    }

    public void OnNack(MembershipMessage nack)
    {
        if (_probes.TryGetValue(nack.Sequence, out var probe) && probe.MissingNacks > 0)
        {
            probe.MissingNacks--;
        }
    }

    private bool IsProbed(MemberEntry entry)
    {
        foreach (var probe in _probes.Values)
        {
            if (probe.Target.Id == entry.Id)
            {
                return true;
            }
        }

        return false;
    }

    private void Begin(TimeSpan now, MemberRecord target)
    {
        var probe = new Probe(++_sequence, target, now)
        {
            IndirectAt = now + health.Scale(options.ProbeTimeout),
            Deadline = now + health.Scale(options.ProbeDeadline),
        };
        _probes.Add(probe.Sequence, probe);
        messenger.Send(
            target.Profile.Address,
            ClusterMessages.Ping,
            messenger.Compose() with
            {
                Sequence = probe.Sequence,
                Boot = target.Boot,
            },
            target.IfAccused
        );
    }

    private void EndProbes(TimeSpan now)
    {
        _ended.Clear();
        foreach (var probe in _probes.Values)
        {
            if (now >= probe.Deadline)
            {
                _ended.Add(probe.Sequence);
            }
            else if (!probe.IsIndirect && now >= probe.IndirectAt)
            {
                ProbeIndirectly(probe);
            }
        }

        foreach (var sequence in _ended)
        {
            _probes.Remove(sequence, out var probe);
            Fail(now, probe!);
        }
    }

    private void ProbeIndirectly(Probe probe)
    {
        probe.IsIndirect = true;
        var others = table.Pick(
            options.IndirectProbes,
            entry => entry.Id != probe.Target.Id && entry.Record.Health == MemberHealth.Alive
        );
        probe.MissingNacks = others.Count;
        foreach (var other in others)
        {
            messenger.Send(
                other.Record.Profile.Address,
                ClusterMessages.PingRequest,
                messenger.Compose() with
                {
                    Sequence = probe.Sequence,
                    Boot = probe.Target.Boot,
                    Subject = probe.Target.Profile.Address,
                },
                other.Record.IfAccused
            );
        }
    }

    /// <summary>
    /// Marks the target of an unanswered probe as suspected. Also worsens this node's health score,
    /// because the cause may be that this node is slow.
    /// </summary>
    /// <remarks>
    /// After an indirect probe, the penalty is 1 for each node that was asked to help and did not
    /// reply. After a direct probe, or if the target is the only other member that is alive or
    /// suspected, the penalty is 1.
    /// </remarks>
    private void Fail(TimeSpan now, Probe probe)
    {
        if (
            !table.TryGet(probe.Target.Id, out var entry)
            || entry.Record.Boot != probe.Target.Boot
            || entry.Record.Incarnation != probe.Target.Incarnation
            || !entry.IsPresent
        )
        {
            // The probe is outdated. In the meantime, the target has restarted, refuted a suspicion,
            // left the cluster or been marked as down.
            return;
        }

        health.Degrade(probe.IsIndirect && table.Present > 1 ? probe.MissingNacks : 1);
        Failed(now, entry.Record with { Health = MemberHealth.Suspect, By = self.Id });
    }

    private void EndRelays(TimeSpan now)
    {
        _ended.Clear();
        foreach (var (sequence, relay) in _relays)
        {
            if (now >= relay.Due)
            {
                _ended.Add(sequence);
            }
        }

        foreach (var sequence in _ended)
        {
            var relay = _relays[sequence];
            if (relay.IsNacked)
            {
                _relays.Remove(sequence);
                continue;
            }

            _relays[sequence] = relay with { IsNacked = true };
            messenger.Send(
                relay.Origin,
                ClusterMessages.Nack,
                messenger.Compose() with
                {
                    Sequence = relay.OriginSequence,
                }
            );
        }
    }
}

/// <summary>A ping that this node sends for another node.</summary>
internal sealed record Relay(NodeAddress Origin, ulong OriginSequence, TimeSpan NackAt)
{
    public bool IsNacked { get; init; }

    /// <summary>Time after which a response to the ping is no longer forwarded.</summary>
    public required TimeSpan Deadline { get; init; }

    public TimeSpan Due => IsNacked ? Deadline : NackAt;
}

/// <summary>A probe that was sent to a node and has not been answered yet.</summary>
internal sealed class Probe(ulong sequence, MemberRecord target, TimeSpan sentAt)
{
    public ulong Sequence => sequence;

    public MemberRecord Target => target;

    public TimeSpan SentAt => sentAt;

    /// <summary>Time at which other nodes are asked to probe the target.</summary>
    public required TimeSpan IndirectAt { get; init; }

    /// <summary>Time at which the probe fails.</summary>
    public required TimeSpan Deadline { get; init; }

    public bool IsIndirect { get; set; }

    /// <summary>
    /// Number of nodes that were asked to probe the target and have not sent a NACK (negative
    /// acknowledgement).
    /// </summary>
    public int MissingNacks { get; set; }

    public TimeSpan Due => IsIndirect ? Deadline : IndirectAt;
}
