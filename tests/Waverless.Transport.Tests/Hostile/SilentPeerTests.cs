using Waverless.Contracts.Messaging;
using Waverless.Transport.Contracts;
using Waverless.Transport.Protocol;

namespace Waverless.Transport.Hostile;

/// <summary>Connections to peers that send nothing are closed.</summary>
public sealed class SilentPeerTests : TransportContract
{
    protected override TransportPlace CreatePlace() =>
        new WirePlace(TransportKind.Tcp) { DeadAfter = TimeSpan.FromSeconds(1) };

    [DeepRunFact]
    [Alone]
    public async Task A_connection_that_stalls_in_the_middle_of_a_frame_is_closed()
    {
        var place = (WirePlace)Place;
        using var peer = await RawPeer.ConnectAsync(
            Two.Local,
            place.Authority.Issue(WirePlace.Cluster, new(1))
        );
        await peer.SendAsync(RawPeer.Hello(Two.Local, WirePlace.Cluster));
        Assert.Equal(FrameType.Welcome, (await peer.ReadAsync()).Type);
        await peer.Tls.WriteAsync(Convert.FromHexString("20000000040200"));
        Assert.True(await Soon(peer.IsClosedSilentlyAsync()));
    }
}
