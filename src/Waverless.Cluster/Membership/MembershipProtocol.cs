using System.Collections.Immutable;
using Waverless.Cluster.Messages;
using Waverless.Messaging;

namespace Waverless.Cluster.Membership;

/// <summary>
/// Implements the SWIM membership protocol with suspicion, the Lifeguard extensions and full state
/// exchange. This state machine takes the time and received messages as input, and outputs the
/// messages to send. Not thread-safe.
/// </summary>
internal sealed class MembershipProtocol
{
    private static readonly TimeSpan PrunePeriod = TimeSpan.FromMinutes(1);

    private readonly MembershipOptions _options;
    private readonly MemberTable _table;
    private readonly LocalMember _self;
    private readonly LocalHealth _health = new();
    private readonly Messenger _messenger;
    private readonly ProbeOrder _order;
    private readonly MemberClaims _claims;
    private readonly Prober _prober;
    private readonly Exchanges _exchanges;
    private readonly IMembershipOutput _output;
    private readonly HashSet<NodeId> _leaveAcks = [];
    private TimeSpan _nextGossip;
    private TimeSpan _nextPrune;
    private bool _hasReceivedView;

    public MembershipProtocol(
        MembershipOptions options,
        ulong boot,
        MemberProfile profile,
        ImmutableArray<NodeAddress> seeds,
        Random random,
        IMembershipOutput output
    )
    {
        (_options, _output) = (options, output);
        _self = new LocalMember(boot, profile);
        _table = new MemberTable(_self.Id, random);
        _messenger = new Messenger(options, _table, _self, output);
        _order = new ProbeOrder(_table, random);
        _claims = new MemberClaims(
            options,
            _table,
            _self,
            _health,
            _messenger,
            _order,
            random,
            output
        );
        _prober = new Prober(options, _table, _self, _health, _messenger, _order, output)
        {
            Failed = (now, claim) =>
                _claims.Process(now, claim, accuses: true, "it did not respond"),
        };
        _exchanges = new Exchanges(options, _table, _self, _messenger, _prober, random)
        {
            Seeds = seeds,
        };
        _claims.Reprobe = (_, entry) => _prober.Ping(entry.Record);
    }

    public MemberRecord Self => _self.Record;

    public LoadReport? Load => _self.Load;

    public bool IsReplaced => _self.IsReplaced;

    /// <summary>The other nodes, in no particular order.</summary>
    public IReadOnlyList<MemberEntry> Others => _table.All;

    public int HealthScore => _health.Score;

    /// <summary>
    /// Number of reports about new nodes that were ignored because the membership view was full.
    /// </summary>
    public long Ignored => _claims.Ignored;

    /// <summary>Whether another node has replied with its view, or this node has met all seeds.</summary>
    public bool KnowsMembers =>
        _hasReceivedView || Seeds.All(seed => seed.Id == Self.Id || Find(seed.Id) is not null);

    /// <summary>Whether enough other nodes have acknowledged that this node has left.</summary>
    public bool IsLeaveAcknowledged =>
        _self.HasLeft && _leaveAcks.Count >= Math.Min(2, _table.Present);

    /// <summary>
    /// The nodes through which this node joins the cluster. This node keeps contacting the seeds
    /// until all of them are in its membership view. Unlike other members, a seed is never removed
    /// from the view after it goes down or leaves.
    /// </summary>
    public ImmutableArray<NodeAddress> Seeds
    {
        get => _exchanges.Seeds;
        set => _exchanges.Seeds = value;
    }

    /// <summary>
    /// Time at which <see cref="Tick"/> must be called next, unless a message arrives before.
    /// </summary>
    public TimeSpan Due
    {
        get
        {
            if (_self.IsReplaced)
            {
                return TimeSpan.MaxValue;
            }

            if (_self.HasLeft)
            {
                return _nextGossip;
            }

            var due = _prober.Due;
            due = _exchanges.Due < due ? _exchanges.Due : due;
            due = _claims.Due is var suspicion && suspicion < due ? suspicion : due;
            return !_messenger.Updates.IsEmpty && _nextGossip < due ? _nextGossip : due;
        }
    }

    public MemberEntry? Find(NodeId id) => _table.TryGet(id, out var entry) ? entry : null;

    public void Start(TimeSpan now)
    {
        _claims.Announce();
        _exchanges.Start(now);
        _exchanges.Tick(now);
    }

    public void Tick(TimeSpan now)
    {
        if (_self.IsReplaced)
        {
            return;
        }

        if (_self.HasLeft)
        {
            AnnounceLeave(now);
            return;
        }

        _claims.EndSuspicions(now);
        _prober.Tick(now);
        _exchanges.Tick(now);
        if (now >= _nextGossip && !_messenger.Updates.IsEmpty)
        {
            _nextGossip = now + _options.GossipPeriod;
            foreach (var entry in _table.Pick(_options.GossipFanOut, static e => e.IsPresent))
            {
                _messenger.Send(
                    entry.Record.Profile.Address,
                    ClusterMessages.Gossip,
                    _messenger.Compose(),
                    entry.Record.IfAccused
                );
            }
        }

        if (now >= _nextPrune)
        {
            _nextPrune = now + PrunePeriod;
            Prune(now);
        }
    }

    public void Receive(TimeSpan now, NodeId from, ushort kind, ReadOnlySpan<byte> bytes)
    {
        if (_self.IsReplaced)
        {
            return;
        }

        var message = MembershipCodec.TryDecode(bytes, out var reason);
        if (message is null || message.From.Id != from)
        {
            _output.Malformed(
                from,
                reason ?? $"a message with the wrong sender id {message!.From.Id}"
            );
            return;
        }

        if (_self.HasLeft)
        {
            if (kind == ClusterMessages.Ack)
            {
                _leaveAcks.Add(from);
            }

            return;
        }

        var known = Find(from)?.Record;
        ApplyUpdates(now, message);
        if (from == _self.Id || _self.IsReplaced)
        {
            return;
        }

        Dispatch(now, kind, message);
        ReconnectSender(now, known, from);
    }

    /// <summary>Reports this node's load to the other nodes.</summary>
    public void Report(ReadOnlyMemory<byte> load) => _self.Report(load);

    /// <summary>Changes the profile that this node announces.</summary>
    public void Change(MemberProfile profile)
    {
        if (!_self.HasLeft)
        {
            var before = _self.Record;
            _self.Change(profile);
            _claims.Announce();
            _output.Changed(before, _self.Record, "requested by the node itself");
        }
    }

    public void Leave(TimeSpan now)
    {
        if (!_self.HasLeft && !_self.IsReplaced)
        {
            var before = _self.Record;
            _self.Leave();
            _output.Changed(before, _self.Record, "requested by the node itself");
            AnnounceLeave(now);
        }
    }

    private void ApplyUpdates(TimeSpan now, MembershipMessage message)
    {
        _claims.Process(now, message.From, accuses: true, "reported by the node itself");
        var accuses = Find(message.From.Id) is { IsPresent: true };
        foreach (var claim in message.Updates)
        {
            _claims.Process(now, claim, accuses, $"reported by node {message.From.Id}");
        }

        foreach (var (node, load) in message.Loads)
        {
            if (_table.TryGet(node, out var entry) && load.Overrides(entry.Load))
            {
                entry.Load = load;
                _messenger.Forward(node, load);
            }
        }
    }

    private void Dispatch(TimeSpan now, ushort kind, MembershipMessage message)
    {
        switch (kind)
        {
            case ClusterMessages.Ping:
                RaiseBootIfEnded(message.Boot);
                _prober.OnPing(message, Find(message.From.Id)?.Record);
                break;
            case ClusterMessages.Ack:
                _prober.OnAck(now, message);
                break;
            case ClusterMessages.PingRequest:
                _prober.OnPingRequest(now, message);
                break;
            case ClusterMessages.Nack:
                _prober.OnNack(message);
                break;
            case ClusterMessages.Exchange:
                _exchanges.Reply(message);
                break;
            case ClusterMessages.ExchangeReply:
                _hasReceivedView = true;
                break;
            case ClusterMessages.Gossip:
                break;
            default:
                _output.Malformed(message.From.Id, $"a message of kind {kind}");
                break;
        }
    }

    /// <summary>Raises this node's boot number if a ping expects a higher one.</summary>
    /// <remarks>
    /// A higher number means that the ping was meant for an earlier process of this node. That
    /// process must have ended, because the current process now receives pings at its address.
    /// </remarks>
    private void RaiseBootIfEnded(ulong boot)
    {
        if (boot > _self.Record.Boot)
        {
            var before = _self.Record;
            _self.RaiseBoot(boot);
            _claims.Announce();
            _output.Changed(before, _self.Record, "an earlier start had a higher boot number");
        }
    }

    private void ReconnectSender(TimeSpan now, MemberRecord? known, NodeId from)
    {
        if (Find(from) is not { } entry)
        {
            return;
        }

        if (entry.Record.Health == MemberHealth.Out)
        {
            if (entry.NextPingAt <= now)
            {
                entry.NextPingAt = now + _options.ReconnectPeriod;
                _prober.Ping(entry.Record);
            }
        }
        else if (entry.IsPresent && (known is null || !known.IsPresent))
        {
            _exchanges.ExchangeWith(now, entry);
        }
    }

    private void AnnounceLeave(TimeSpan now)
    {
        _nextGossip = now + _options.GossipPeriod;
        foreach (var entry in _table.Pick(_options.GossipFanOut, static e => e.IsPresent))
        {
            _messenger.Send(
                entry.Record.Profile.Address,
                ClusterMessages.Ping,
                _messenger.Compose()
            );
        }
    }

    private void Prune(TimeSpan now)
    {
        for (var i = _table.All.Count - 1; i >= 0; i--)
        {
            var entry = _table.All[i];
            if (
                !entry.IsPresent
                && !Seeds.Any(seed => seed.Id == entry.Id)
                && now - entry.Since > _options.DepartedRetention
            )
            {
                _table.Remove(entry);
                _output.Removed(entry.Record);
            }
        }
    }
}
