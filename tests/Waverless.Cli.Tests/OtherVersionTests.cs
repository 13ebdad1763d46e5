using System.Net;
using System.Text;
using System.Text.Json;
using Waverless.Cli.Hosts;

namespace Waverless.Cli;

/// <summary>The tool reads the responses of older and newer nodes.</summary>
public sealed class OtherVersionTests
{
    private const string Nodes = """{"nodes":[{"node":7,"state":"resting","zone":"east"}]}""";

    [Fact]
    public async Task A_table_tolerates_missing_and_unknown_members() =>
        Assert.Contains("resting", (await RunAsync(Nodes, "nodes")).Ends(ExitCode.Ok).Out);

    [Fact]
    public async Task The_JSON_output_has_exactly_the_members_that_the_node_sent()
    {
        var printed = (await RunAsync(Nodes, "nodes", "--json")).Ends(ExitCode.Ok).Json;
        Assert.True(JsonElement.DeepEquals(JsonElement.Parse(Nodes), printed));
    }

    [Fact]
    public async Task A_member_of_another_type_is_named_in_the_error()
    {
        var result = await RunAsync("""{"nodes":1}""", "nodes");
        Assert.Contains("$.nodes", result.Ends(ExitCode.Failed).Error);
    }

    private static async Task<ToolResult> RunAsync(string response, params string[] arguments)
    {
        using var node = new HttpListener();
        var url = $"http://127.0.0.1:{FreePorts.Find()}/";
        node.Prefixes.Add(url);
        node.Start();
        var running = new ToolSession { Node = new Uri(url) }.RunAsync(arguments);
        (await node.GetContextAsync()).Response.Close(Encoding.UTF8.GetBytes(response), false);
        return await running;
    }
}
