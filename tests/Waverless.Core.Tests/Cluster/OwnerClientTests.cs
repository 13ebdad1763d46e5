using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Peers;
using Waverless.Cluster.Placement;
using Waverless.Cluster.Routing;
using Waverless.Kv;
using Waverless.Simulation.Clusters;

namespace Waverless.Cluster;

public sealed class OwnerClientTests
{
    private static readonly TimeSpan TakeoverTimeout = ClusterDeadlines.Default.TakeoverTimeout;

    private readonly ClusterSim _sim = new(nodes: 2);

    [Theory]
    [InlineData(2)]
    [InlineData(4)]
    [InlineData(OwnerRequestLimits.TriesMax)]
    public void Pauses_stay_short_if_waits_for_a_takeover_restart_the_attempts(int period) =>
        _sim.Loop.Run(
            async () =>
            {
                List<double> seconds = [];
                await ServeAsync(() =>
                {
                    seconds.Add(_sim.Loop.Clock.Elapsed.TotalSeconds);
                    return seconds.Count % period == 0
                        ? Refusal.Types.Code.NotOwner
                        : Refusal.Types.Code.NotReady;
                });

                var response = await RequestAsync();

                Assert.Contains("owner node 2 failed: refused", response.Reason);
                Assert.InRange(seconds[^1] - TakeoverTimeout.TotalSeconds, 0, 5);
                Assert.All(
                    seconds.Skip(1).Zip(seconds, (next, previous) => next - previous),
                    pause => Assert.InRange(pause, 0, 1)
                );
            },
            TimeSpan.FromHours(1)
        );

    private async Task ServeAsync(Func<Refusal.Types.Code> refuse)
    {
        var requests = new PeerRequests();
        requests.OnRequest(
            ClusterMessages.DeliveryWait,
            DeliveryRequest.Parser,
            (_, _, _, _) => new(PeerCodec.Refuse(refuse(), "refused"))
        );
        await _sim
            .Network.Join(_sim.File[1].Address, _sim.Loop.Story)
            .ListenAsync(requests, CancellationToken.None);
    }

    private async Task<OwnerResponse<CommitReply>> RequestAsync()
    {
        var (self, owner) = (_sim.File[0], _sim.File[1]);
        var transport = _sim.Network.Join(self.Address, _sim.Loop.Story);
        await transport.ListenAsync(new PeerRequests(), CancellationToken.None);
        var client = new OwnerClient(
            new PeerClient(transport, new PeerDirectory([owner.Address]), self.Id),
            new PartitionOwners(self.Id, owner.Id, InitialMap.Unknown(owner.Id)),
            _sim.Loop.Clock
        )
        {
            TakeoverTimeout = TakeoverTimeout,
        };
        return await client.RequestAsync(
            new PartitionId("shop", 0),
            ClusterMessages.DeliveryWait,
            target => new DeliveryRequest { Target = target },
            CommitReply.Parser,
            CancellationToken.None
        );
    }
}
