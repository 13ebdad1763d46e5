using Waverless.Cluster.Messages;
using Waverless.Messaging;

namespace Waverless.Cluster.Membership;

/// <summary>
/// Sends the messages of the membership protocol. Adds pending member updates and load reports to
/// them.
/// </summary>
internal sealed class Messenger(
    MembershipOptions options,
    MemberTable table,
    LocalMember self,
    IMembershipOutput output
)
{
    private readonly List<KeyValuePair<NodeId, MemberRecord>> _updates = [];
    private readonly List<KeyValuePair<NodeId, LoadReport>> _loads = [];

    public GossipQueue<MemberRecord> Updates { get; } = new(MembershipCodec.BytesOf);

    public GossipQueue<LoadReport> Loads { get; } = new(MembershipCodec.BytesOf);

    /// <summary>Number of times that an update is sent.</summary>
    public int Retransmits =>
        options.RetransmitFactor * Math.Max(1, (int)Math.Ceiling(Math.Log10(table.Count + 2)));

    /// <summary>Sends a message with pending updates.</summary>
    /// <param name="to">The address of the receiver.</param>
    /// <param name="kind">A constant of <see cref="ClusterMessages"/>.</param>
    /// <param name="message">The message without updates.</param>
    /// <param name="accused">
    /// A record that reports the receiver as suspected or failed, so that the receiver can refute
    /// it (the "buddy system" of the Lifeguard protocol). Null if there is none.
    /// </param>
    public void Send(
        NodeAddress to,
        ushort kind,
        MembershipMessage message,
        MemberRecord? accused = null
    )
    {
        _updates.Clear();
        _loads.Clear();
        if (accused is not null)
        {
            _updates.Add(new(accused.Id, accused));
        }

        if (kind is ClusterMessages.Ping or ClusterMessages.Ack && self.Load is { } own)
        {
            // Add this node's load to the message, so that the receiver gets it directly.
            _loads.Add(new(self.Id, own));
        }

        Updates.Take(options.UpdateBytesMax, Retransmits, _updates);
        Loads.Take(options.LoadBytesMax, Retransmits, _loads);
        message = message with
        {
            Updates = [.. _updates.Select(item => item.Value)],
            Loads = _loads,
        };
        output.Send(to, kind, MembershipCodec.Encode(message));
    }

    /// <summary>
    /// Queues the load report of another node. It is forwarded fewer times than this node's own
    /// updates.
    /// </summary>
    public void Forward(NodeId node, LoadReport load) =>
        Loads.Add(node, load, Math.Max(0, Retransmits - options.LoadRetransmits));

    public MembershipMessage Compose() => new(self.Record);

    /// <summary>Sends this node's whole member list, in several messages if necessary.</summary>
    public void SendView(NodeAddress to, ushort kind)
    {
        var (news, loads) = (new List<MemberRecord>(), _loads);
        loads.Clear();
        var bytes = 0;
        if (self.Load is { } own)
        {
            loads.Add(new(self.Id, own));
        }

        foreach (var entry in table.All)
        {
            news.Add(entry.Record);
            bytes += MembershipCodec.BytesOf(entry.Record);
            if (entry.Load is { } load && load.Boot == entry.Record.Boot)
            {
                loads.Add(new(entry.Id, load));
                bytes += MembershipCodec.BytesOf(load);
            }

            if (bytes >= options.ExchangeBytesMax)
            {
                Flush();
            }
        }

        Flush();

        void Flush()
        {
            var message = Compose() with { Updates = news, Loads = loads };
            output.Send(to, kind, MembershipCodec.Encode(message));

            // Send any further messages as replies, so that only the first message requests a
            // response.
            kind = ClusterMessages.ExchangeReply;
            news.Clear();
            loads.Clear();
            bytes = 0;
        }
    }
}
