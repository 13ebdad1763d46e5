using Waverless.Cli.Hosts;

namespace Waverless.Cli;

public sealed class ClusterCommandTests(ToolCluster cluster) : IClassFixture<ToolCluster>
{
    [FullRunFact]
    public async Task Commands_list_the_nodes_create_a_join_token_and_drain_a_node()
    {
        var nodes = (await cluster.Tool.RunAsync("nodes", "--json")).Ends(ExitCode.Ok).Json;
        Assert.Equal(3, nodes.GetProperty("nodes").GetArrayLength());
        Assert.Matches(@"\d +(quic|tcp) +\w", (await cluster.Tool.RunAsync("nodes")).Out);

        var token = await cluster.Tool.RunAsync("join-token", "--lifetime", "2h", "--json");
        Assert.StartsWith(
            "wvl1",
            token.Ends(ExitCode.Ok).Json.GetProperty("token").GetString(),
            StringComparison.Ordinal
        );

        var drained = (await cluster.Tool.RunAsync("drain", "3", "--json")).Ends(ExitCode.Ok).Json;
        Assert.Equal("left", drained.GetProperty("state").GetString());
    }

    [Fact]
    public async Task The_members_and_placement_commands_print_tables()
    {
        var members = (await cluster.Tool.RunAsync("members")).Ends(ExitCode.Ok);
        Assert.Equal(4, members.Lines.Length);
        var placement = (await cluster.Tool.RunAsync("placement")).Ends(ExitCode.Ok);
        Assert.StartsWith("NODE", placement.Lines[0], StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_node_with_the_metadata_cannot_be_drained()
    {
        var response = (await cluster.Tool.RunAsync("drain", "1")).Ends(ExitCode.Refused);
        Assert.Contains("metadata", response.Error, StringComparison.Ordinal);
    }
}
