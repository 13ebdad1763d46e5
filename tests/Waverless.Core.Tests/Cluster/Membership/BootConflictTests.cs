using Waverless.Cluster.Messages;
using Waverless.Messaging;

namespace Waverless.Cluster.Membership;

/// <summary>Two running processes with the same node id, of which one must stop.</summary>
public sealed class BootConflictTests
{
    private readonly ProtocolHarness _one = new();

    [Fact]
    public void A_ping_for_a_higher_boot_id_makes_the_node_raise_its_own_boot_id()
    {
        _one.Arrive(2, ClusterMessages.Ping, message => message with { Boot = 500, Sequence = 1 });
        Assert.Equal(501ul, _one.Protocol.Self.Boot);
        var ack = Assert.Single(_one.Sent(), item => item.Kind == ClusterMessages.Ack);
        Assert.Equal(501ul, ack.Message.Boot);
    }

    [Fact]
    public void Gossip_of_a_higher_boot_id_at_the_same_address_raises_the_local_boot_id()
    {
        _one.Hear(ProtocolHarness.Record(1, boot: 500, incarnation: 3));
        Assert.Equal((501ul, 0ul), (_one.Protocol.Self.Boot, _one.Protocol.Self.Incarnation));
        Assert.False(_one.Protocol.IsReplaced);
    }

    [Fact]
    public void A_dead_process_elsewhere_with_a_higher_boot_id_raises_the_local_boot_id()
    {
        _one.Hear(Elsewhere(boot: 500, MemberHealth.Out));
        Assert.Equal(501ul, _one.Protocol.Self.Boot);
    }

    [Fact]
    public void A_live_process_elsewhere_with_a_higher_boot_id_replaces_the_local_node()
    {
        _one.Hear(Elsewhere(boot: 500, MemberHealth.Alive));
        Assert.True(_one.Protocol.IsReplaced);
        Assert.Equal("elsewhere", Assert.Single(_one.ReplacedBy).Profile.Address.Host);
        _one.Sent();
        _one.Arrive(2, ClusterMessages.Ping, message => message);
        _one.Pass(10);
        Assert.Empty(_one.Sent());
    }

    [Fact]
    public void A_process_elsewhere_with_a_lower_boot_id_does_not_replace_the_local_node()
    {
        _one.Hear(Elsewhere(boot: 99, MemberHealth.Alive));
        _one.Arrive(Elsewhere(boot: 99, MemberHealth.Alive), ClusterMessages.Ping);
        Assert.False(_one.Protocol.IsReplaced);
        Assert.Equal(ProtocolHarness.Boot, _one.Protocol.Self.Boot);
    }

    [Fact]
    public void Load_reports_use_the_raised_boot_id()
    {
        _one.Protocol.Report(new byte[] { 1 });
        _one.Hear(ProtocolHarness.Record(1, boot: 500));
        Assert.Equal(501ul, _one.Protocol.Load!.Boot);
        _one.Protocol.Report(new byte[] { 2 });
        Assert.Equal((501ul, 2ul), (_one.Protocol.Load.Boot, _one.Protocol.Load.Counter));
    }

    private static MemberRecord Elsewhere(ulong boot, MemberHealth health)
    {
        var record = ProtocolHarness.Record(1, boot, health: health);
        var address = new NodeAddress(record.Id, "elsewhere", 2500);
        return record with { Profile = record.Profile with { Address = address } };
    }
}
