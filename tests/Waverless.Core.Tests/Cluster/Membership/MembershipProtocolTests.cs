using Waverless.Cluster.Messages;

namespace Waverless.Cluster.Membership;

/// <summary>Single transitions of the membership protocol.</summary>
public sealed class MembershipProtocolTests
{
    private readonly ProtocolHarness _one = new();

    [Fact]
    public void A_new_node_requests_the_member_list_from_its_seeds()
    {
        var one = new ProtocolHarness(null, 1, 2, 3);
        var sent = one.Sent();
        Assert.Equal([2u, 3u], sent.Select(item => item.To.Id.Value).Order());
        Assert.All(sent, item => Assert.Equal(ClusterMessages.Exchange, item.Kind));
        one.Arrive(
            2,
            ClusterMessages.ExchangeReply,
            message => message with { Updates = [ProtocolHarness.Record(4)] }
        );
        Assert.Equal(MemberState.Alive, one.StateOf(2));
        Assert.Equal(MemberState.Alive, one.StateOf(4));
    }

    [Fact]
    public void A_ping_from_an_unknown_node_gets_an_ack_and_the_full_view()
    {
        _one.Hear(ProtocolHarness.Record(3));
        _one.Sent();
        _one.Arrive(4, ClusterMessages.Ping, message => message with { Sequence = 9 });
        var sent = _one.Sent();
        var ack = Assert.Single(sent, item => item.Kind == ClusterMessages.Ack);
        Assert.Equal((9ul, ProtocolHarness.Boot), (ack.Message.Sequence, ack.Message.Boot));
        var view = Assert.Single(sent, item => item.Kind == ClusterMessages.Exchange);
        Assert.Contains(view.Message.Updates, record => record.Id == new NodeId(3));
    }

    [Fact]
    public void An_unresponsive_node_is_suspected_and_then_marked_out()
    {
        _one.Hear(ProtocolHarness.Record(3), ProtocolHarness.Record(4));
        _one.Sent();
        _one.Pass(1.2, 2, 4);
        var request = _one.Sent().First(item => item.Kind != ClusterMessages.Gossip);
        Assert.Equal(MemberState.Suspect, _one.StateOf(3));
        Assert.Equal(new NodeId(3), request.To.Id);
        _one.Pass(3, 2, 4);
        Assert.Equal(MemberState.Out, _one.StateOf(3));
        Assert.Equal(MemberState.Alive, _one.StateOf(2));
        Assert.Equal(
            ["3: - -> Alive", "3: Alive -> Suspect", "3: Suspect -> Out"],
            _one.Changes.Where(change => change.StartsWith("3:", StringComparison.Ordinal))
        );
    }

    [Fact]
    public void An_indirect_ack_keeps_a_node_alive()
    {
        _one.Hear(ProtocolHarness.Record(3));
        for (var i = 0; i < 40; i++)
        {
            _one.Pass(0.1, 2);
            foreach (var (_, kind, message) in _one.Sent())
            {
                if (kind == ClusterMessages.Ping && message.Boot == ProtocolHarness.Boot)
                {
                    // Node 2 has reached node 3, which does not receive messages from node 1.
                    _one.Arrive(
                        2,
                        ClusterMessages.Ack,
                        ack =>
                            ack with
                            {
                                Sequence = message.Sequence,
                                Boot = ProtocolHarness.Boot,
                                Subject = ProtocolHarness.Address(3),
                            }
                    );
                }
            }
        }

        Assert.Equal(MemberState.Alive, _one.StateOf(3));
        Assert.Contains(new NodeId(3), _one.Probes);
    }

    [Fact]
    public void An_indirect_ping_is_forwarded_and_its_ack_is_relayed()
    {
        _one.Hear(ProtocolHarness.Record(3));
        _one.Sent();
        RequestPing();
        var ping = Assert.Single(_one.Sent(), item => item.Kind == ClusterMessages.Ping);
        Assert.Equal(new NodeId(3), ping.To.Id);
        _one.Answer(ProtocolHarness.Record(3), ping.Message);
        var ack = Assert.Single(_one.Sent(), item => item.Kind == ClusterMessages.Ack);
        Assert.Equal(new NodeId(2), ack.To.Id);
        Assert.Equal((77ul, new NodeId(3)), (ack.Message.Sequence, ack.Message.Subject!.Id));
    }

    [Fact]
    public void An_indirect_ping_without_a_response_returns_a_nack()
    {
        _one.Hear(ProtocolHarness.Record(3));
        RequestPing();
        _one.Pass(0.5);
        var nack = Assert.Single(_one.Sent(), item => item.Kind == ClusterMessages.Nack);
        Assert.Equal((2u, 77ul), (nack.To.Id.Value, nack.Message.Sequence));
    }

    [Fact]
    public void A_suspicion_that_is_refuted_ends()
    {
        _one.Hear(ProtocolHarness.Record(3), ProtocolHarness.Record(4));
        _one.Hear(ProtocolHarness.Record(3, health: MemberHealth.Suspect, by: 4));
        Assert.Equal(MemberState.Suspect, _one.StateOf(3));
        _one.Hear(ProtocolHarness.Record(3, incarnation: 1));
        Assert.Equal(MemberState.Alive, _one.StateOf(3));
        Assert.Equal(1, _one.Refutations);
    }

    [Fact]
    public void A_node_refutes_a_suspicion_of_itself_and_notifies_other_suspects()
    {
        _one.Hear(ProtocolHarness.Record(3));
        _one.Hear(ProtocolHarness.Record(1, health: MemberHealth.Suspect, by: 3));
        Assert.Equal(1ul, _one.Protocol.Self.Incarnation);
        Assert.Equal(new NodeId(3), Assert.Single(_one.Objections).By);
        Assert.Equal(1, _one.Protocol.HealthScore);

        _one.Hear(ProtocolHarness.Record(3, health: MemberHealth.Suspect, by: 2));
        _one.Sent();
        _one.Arrive(3, ClusterMessages.Ping, message => message with { Sequence = 1 });
        var ack = Assert.Single(_one.Sent(), item => item.Kind == ClusterMessages.Ack);
        Assert.Equal(MemberHealth.Suspect, ack.Message.Updates[0].Health);
        Assert.Equal(new NodeId(3), ack.Message.Updates[0].Id);
    }

    [Fact]
    public void A_sender_marked_out_is_notified_and_its_claims_about_third_nodes_are_ignored()
    {
        _one.Hear(ProtocolHarness.Record(3), ProtocolHarness.Record(4));
        _one.Hear(ProtocolHarness.Record(3, health: MemberHealth.Out));
        _one.Pass(2, 2, 4);
        _one.Sent();
        _one.Arrive(
            3,
            ClusterMessages.Gossip,
            message =>
                message with
                {
                    Updates =
                    [
                        ProtocolHarness.Record(4, health: MemberHealth.Out, by: 3),
                        ProtocolHarness.Record(1, health: MemberHealth.Out, by: 3),
                    ],
                }
        );
        Assert.Equal(MemberState.Alive, _one.StateOf(4));
        Assert.Single(_one.Objections);
        Assert.Equal(MemberState.Out, _one.StateOf(3));
        var told = Assert.Single(_one.Sent(), item => item.To.Id == new NodeId(3));
        Assert.Equal(MemberHealth.Out, told.Message.Updates[0].Health);
    }

    [Fact]
    public void A_node_marked_out_rejoins_with_a_higher_incarnation()
    {
        _one.Hear(ProtocolHarness.Record(3));
        _one.Hear(ProtocolHarness.Record(3, health: MemberHealth.Out));
        _one.Sent();
        _one.Arrive(ProtocolHarness.Record(3, incarnation: 1), ClusterMessages.Ping);
        Assert.Equal(MemberState.Alive, _one.StateOf(3));
        Assert.Contains(
            _one.Sent(),
            item => item.Kind == ClusterMessages.Exchange && item.To.Id == new NodeId(3)
        );
    }

    [Fact]
    public void A_restarted_node_immediately_replaces_the_record_of_its_earlier_boot()
    {
        _one.Hear(ProtocolHarness.Record(3, boot: 5, incarnation: 9));
        _one.Arrive(ProtocolHarness.Record(3, boot: 6), ClusterMessages.Gossip);
        Assert.Equal(6ul, _one.Protocol.Find(new NodeId(3))!.Record.Boot);
        _one.Hear(ProtocolHarness.Record(3, boot: 5, incarnation: 10, health: MemberHealth.Out));
        Assert.Equal(MemberState.Alive, _one.StateOf(3));
    }

    [Fact]
    public void An_ack_with_another_boot_id_does_not_complete_a_probe()
    {
        _one.Arrive(ProtocolHarness.Record(2, boot: 5), ClusterMessages.Gossip);
        _one.Pass(0.3);
        var ping = _one.Sent().First(item => item.Kind == ClusterMessages.Ping);
        _one.Arrive(
            ProtocolHarness.Record(2, boot: 4),
            ClusterMessages.Ack,
            message =>
                message with
                {
                    Sequence = ping.Message.Sequence,
                    Boot = 4,
                    Subject = ProtocolHarness.Address(2),
                }
        );
        Assert.Empty(_one.Probes);
    }

    [Fact]
    public void The_load_report_with_the_highest_boot_id_and_counter_is_kept()
    {
        _one.Hear(ProtocolHarness.Record(3));
        Load(3, 100, 2, 22);
        Load(3, 100, 1, 11);
        Assert.Equal(22, _one.Protocol.Find(new NodeId(3))!.Load!.Body.Span[0]);
        Load(3, 101, 1, 33);
        Assert.Equal(33, _one.Protocol.Find(new NodeId(3))!.Load!.Body.Span[0]);
        Load(9, 1, 1, 1);
        Assert.Null(_one.Protocol.Find(new NodeId(9)));
    }

    [Fact]
    public void A_leaving_node_collects_acks_and_then_stops_responding()
    {
        _one.Hear(ProtocolHarness.Record(3));
        _one.Protocol.Leave(_one.Now);
        Assert.False(_one.Protocol.IsLeaveAcknowledged);
        Assert.Contains(_one.Sent(), item => item.Message.From.Health == MemberHealth.Left);
        _one.Arrive(2, ClusterMessages.Ack, message => message);
        _one.Arrive(3, ClusterMessages.Ack, message => message);
        Assert.True(_one.Protocol.IsLeaveAcknowledged);
        _one.Sent();
        _one.Arrive(2, ClusterMessages.Ping, message => message);
        Assert.Empty(_one.Sent());
    }

    [Fact]
    public void A_node_that_has_left_is_neither_probed_nor_marked_out()
    {
        _one.Hear(ProtocolHarness.Record(3));
        _one.Arrive(
            ProtocolHarness.Record(3, incarnation: 1, health: MemberHealth.Left),
            ClusterMessages.Gossip
        );
        _one.Sent();
        _one.Pass(10, 2);
        Assert.Equal(MemberState.Left, _one.StateOf(3));
        Assert.DoesNotContain(_one.Sent(), item => item.To.Id == new NodeId(3));
        _one.Hear(ProtocolHarness.Record(3, health: MemberHealth.Suspect));
        Assert.Equal(MemberState.Left, _one.StateOf(3));
    }

    [Fact]
    public void Departed_nodes_except_seeds_are_removed_after_the_retention()
    {
        var one = new ProtocolHarness(
            new MembershipOptions { DepartedRetention = TimeSpan.FromMinutes(5) },
            3
        );
        one.Hear(
            ProtocolHarness.Record(3, health: MemberHealth.Out),
            ProtocolHarness.Record(4, health: MemberHealth.Out)
        );
        one.Pass(400, 2);
        Assert.Equal(MemberState.Out, one.StateOf(3));
        Assert.Null(one.StateOf(4));
        Assert.Contains("4 forgotten", one.Changes);
    }

    [Fact]
    public void A_full_view_ignores_further_nodes()
    {
        var one = new ProtocolHarness(new MembershipOptions { MembersMax = 3 });
        one.Hear(ProtocolHarness.Record(3), ProtocolHarness.Record(4));
        Assert.Null(one.StateOf(4));
        Assert.Equal(1, one.Protocol.Ignored);
    }

    [Fact]
    public void Malformed_messages_are_counted_and_ignored()
    {
        _one.Protocol.Receive(_one.Now, new NodeId(2), ClusterMessages.Ping, [1, 2, 3]);
        var other = MembershipCodec.Encode(new(ProtocolHarness.Record(3)));
        _one.Protocol.Receive(_one.Now, new NodeId(2), ClusterMessages.Ping, other);
        _one.Arrive(2, 15, message => message);
        Assert.Equal(3, _one.MalformedFrom.Count);
        Assert.Null(_one.StateOf(3));
    }

    private void RequestPing() =>
        _one.Arrive(
            2,
            ClusterMessages.PingRequest,
            message =>
                message with
                {
                    Sequence = 77,
                    Boot = ProtocolHarness.Boot,
                    Subject = ProtocolHarness.Address(3),
                }
        );

    private void Load(uint node, ulong boot, ulong counter, byte content) =>
        _one.Arrive(
            2,
            ClusterMessages.Gossip,
            message =>
                message with
                {
                    Loads =
                    [
                        new(new NodeId(node), new LoadReport(boot, counter, new[] { content })),
                    ],
                }
        );
}
