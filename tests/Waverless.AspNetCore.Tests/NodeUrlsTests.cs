using System.Net;
using Waverless.AspNetCore.Hosts;

namespace Waverless.AspNetCore;

/// <summary>Addresses on which a node of a cluster accepts HTTP requests.</summary>
public sealed class NodeUrlsTests
{
    [Fact]
    public async Task The_http_port_defaults_to_the_cluster_port_plus_one()
    {
        await using var cluster = await WebCluster.StartAsync(1);
        Assert.Equal(cluster.PortOf(1) + 1, cluster.ListensAt(1).Single().Port);
        Assert.Equal("127.0.0.1", cluster.ListensAt(1).Single().Host);
        using var response = await cluster.Clients[0].GetAsync("/health/live");
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }

    [Fact]
    public async Task The_http_setting_of_a_node_overrides_the_default_port()
    {
        await using var cluster = await WebCluster.StartAsync(
            1,
            ("Waverless:Nodes:1:Http", "http://127.0.0.1:0")
        );
        Assert.NotEqual(cluster.PortOf(1) + 1, cluster.ListensAt(1).Single().Port);
    }

    [Theory]
    [InlineData("urls")]
    [InlineData("Kestrel:Endpoints:Main:Url")]
    public async Task Urls_configured_on_the_host_override_the_default_port(string key)
    {
        await using var cluster = await WebCluster.StartAsync(1, (key, "http://127.0.0.1:0"));
        Assert.NotEqual(cluster.PortOf(1) + 1, cluster.ListensAt(1).Single().Port);
    }

    [Theory]
    [InlineData("http://[::]:5000", "http://localhost:5000")]
    [InlineData("http://*:80", "http://localhost:80")]
    [InlineData("https://0.0.0.0:5001/", "https://localhost:5001")]
    [InlineData("http://127.0.0.1:5000", "http://127.0.0.1:5000")]
    [InlineData("http://shop.example:5000/", "http://shop.example:5000")]
    public void The_log_names_an_address_that_a_browser_can_open(string bound, string shown) =>
        Assert.Equal(shown, NodeStartupLog.ToBrowserUrl(bound));
}
