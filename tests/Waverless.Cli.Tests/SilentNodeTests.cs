using System.Net;
using System.Net.Sockets;
using System.Text;
using Waverless.Cli.Hosts;

namespace Waverless.Cli;

/// <summary>A node whose process is frozen accepts connections but does not answer.</summary>
public sealed class SilentNodeTests : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);

    public SilentNodeTests() => _listener.Start();

    public void Dispose() => _listener.Dispose();

    [FullRunTheory]
    [InlineData("ready")]
    [InlineData("quiet")]
    public async Task Wait_times_out_and_reports_an_unresponsive_node(string until)
    {
        var response = await Tool().RunAsync("wait", until, "--timeout", "5s");
        Assert.Contains("did not respond", response.Ends(ExitCode.TimedOut).Error);
    }

    [Fact]
    public async Task Doctor_reports_an_unresponsive_node()
    {
        var report = (await Tool().RunAsync("doctor", "--json")).Ends(ExitCode.Failed).Json;
        var node = report
            .GetProperty("checks")
            .EnumerateArray()
            .Single(check => check.GetProperty("status").GetString() == "problem");
        Assert.Equal("node", node.GetProperty("name").GetString());
        Assert.Contains("did not respond", node.GetProperty("found").GetString());
    }

    [Fact]
    public async Task Wait_quiet_times_out_while_a_cluster_node_is_down()
    {
        using var one = new HttpListener();
        var url = $"http://127.0.0.1:{FreePorts.Find()}/";
        one.Prefixes.Add(url);
        one.Start();
        var serving = Task.Run(async () =>
        {
            var context = await one.GetContextAsync();
            const string Overview =
                """{"backlog":0,"nodes":[{"node":1,"state":"alive"},{"node":2,"state":"out"}]}""";
            context.Response.Close(Encoding.UTF8.GetBytes(Overview), false);
        });
        var tool = new ToolSession { Node = new Uri(url) };
        var response = await tool.RunAsync("wait", "quiet", "--timeout", "0s");
        await serving;
        Assert.Contains("node 2", response.Ends(ExitCode.TimedOut).Error);
    }

    [Fact]
    public async Task A_list_does_not_claim_that_the_data_of_a_replaced_node_is_missing()
    {
        using var one = new HttpListener();
        var url = $"http://127.0.0.1:{FreePorts.Find()}/";
        one.Prefixes.Add(url);
        one.Start();
        var serving = Task.Run(async () =>
        {
            var context = await one.GetContextAsync();
            context.Response.Close(Encoding.UTF8.GetBytes("""{"locks":[],"silent":[3]}"""), false);
        });
        var tool = new ToolSession { Node = new Uri(url) };
        var response = await tool.RunAsync("locks");
        await serving;
        Assert.Contains(
            "Node 3 did not respond. Data that no other node has taken over can be missing.",
            response.Error
        );
    }

    private ToolSession Tool() =>
        new() { Node = new Uri($"http://{_listener.LocalEndpoint}"), Time = new HastyTime() };
}
