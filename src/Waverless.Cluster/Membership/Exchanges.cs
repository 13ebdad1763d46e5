using System.Collections.Immutable;
using Waverless.Cluster.Messages;
using Waverless.Messaging;

namespace Waverless.Cluster.Membership;

/// <summary>
/// Keeps the membership views (lists of members) of all nodes consistent. A node exchanges its whole
/// view with other members at intervals, when it joins, and when a member becomes reachable again.
/// The node also tries to reach members that are marked as down.
/// </summary>
internal sealed class Exchanges(
    MembershipOptions options,
    MemberTable table,
    LocalMember self,
    Messenger messenger,
    Prober prober,
    Random random
)
{
    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(1);
    private const int SeedsAtOnce = 3;

    /// <summary>Nodes that this node contacts if they are not in its view.</summary>
    public required ImmutableArray<NodeAddress> Seeds { get; set; }

    private TimeSpan _nextExchange;
    private TimeSpan _nextReconnect;

    public TimeSpan Due => _nextExchange < _nextReconnect ? _nextExchange : _nextReconnect;

    public void Start(TimeSpan now)
    {
        _nextReconnect = now;
        _nextExchange = now + options.ExchangePeriod * random.NextDouble();
    }

    public void Tick(TimeSpan now)
    {
        if (now >= _nextReconnect)
        {
            _nextReconnect = now + options.ReconnectPeriod * (0.75 + 0.5 * random.NextDouble());
            Join();
            Reconnect();
        }

        if (now >= _nextExchange)
        {
            _nextExchange = now + options.ExchangePeriod * (0.75 + 0.5 * random.NextDouble());
            foreach (var entry in table.Pick(1, static entry => entry.IsPresent))
            {
                messenger.SendView(entry.Record.Profile.Address, ClusterMessages.Exchange);
            }
        }
    }

    public void Reply(MembershipMessage message) =>
        messenger.SendView(message.From.Profile.Address, ClusterMessages.ExchangeReply);

    /// <summary>Exchanges views with a node that is new or has become reachable again.</summary>
    public void ExchangeWith(TimeSpan now, MemberEntry entry)
    {
        if (entry.NextExchangeAt <= now)
        {
            entry.NextExchangeAt = now + MinInterval;
            messenger.SendView(entry.Record.Profile.Address, ClusterMessages.Exchange);
        }
    }

    /// <summary>
    /// Exchanges member lists with the seed nodes that this node has not reached yet.
    /// </summary>
    private void Join()
    {
        var unmet = new List<NodeAddress>();
        foreach (var seed in Seeds)
        {
            if (seed.Id != self.Id && !table.TryGet(seed.Id, out _))
            {
                unmet.Add(seed);
            }
        }

        // One seed is enough if this node already knows another member, which will report the remaining
        // members.
        var count = Math.Min(table.Present > 0 ? 1 : SeedsAtOnce, unmet.Count);
        for (var i = 0; i < count; i++)
        {
            var j = random.Next(i, unmet.Count);
            (unmet[i], unmet[j]) = (unmet[j], unmet[i]);
            messenger.SendView(unmet[i], ClusterMessages.Exchange);
        }
    }

    private void Reconnect()
    {
        foreach (var gone in table.Pick(1, static entry => entry.Record.Health == MemberHealth.Out))
        {
            prober.Ping(gone.Record);
        }
    }
}
