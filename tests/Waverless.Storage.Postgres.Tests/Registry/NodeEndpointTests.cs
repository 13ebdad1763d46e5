using System.Net;
using Waverless.Hosting.Cluster;

namespace Waverless.Storage.Postgres.Registry;

public sealed class NodeEndpointTests
{
    [Theory]
    [InlineData(null)]
    [InlineData("localhost")]
    public async Task A_chosen_port_stays_bound(string? address)
    {
        var endpoint = await NodeEndpoint.FindAsync(address, "Waverless:Postgres", "localhost");

        using var reservation = endpoint.Reservation;
        Assert.Equal(endpoint.Address.Port, ((IPEndPoint)reservation!.LocalEndPoint!).Port);
    }
}
