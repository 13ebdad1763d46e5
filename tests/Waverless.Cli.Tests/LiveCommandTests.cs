using System.Net;
using Waverless.Cli.Hosts;

namespace Waverless.Cli;

public sealed class LiveCommandTests(ToolNode node) : IClassFixture<ToolNode>
{
    [Fact]
    public async Task Top_prints_a_single_snapshot_when_piped()
    {
        (await node.Tool.RunAsync("invoke", "shop/greet", "Ada")).Ends(ExitCode.Ok);
        var response = (await node.Tool.RunAsync("top")).Ends(ExitCode.Ok);
        Assert.Contains("p99", response.Lines[0], StringComparison.Ordinal);
        Assert.Contains("shop/greet", response.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Top_on_a_terminal_enters_and_leaves_the_alternate_screen()
    {
        var terminal = node.Tool with { IsInteractive = true };
        var response = await terminal.RunAsync("top", "--count", "2", "--interval", "1ms");
        Assert.StartsWith("\e[?1049h", response.Ends(ExitCode.Ok).Out, StringComparison.Ordinal);
        Assert.EndsWith("\e[?1049l", response.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Top_with_json_prints_one_line_per_sample()
    {
        string[] line = ["top", "--count", "3", "--interval", "1ms", "--json"];
        Assert.Equal(3, (await node.Tool.RunAsync(line)).Ends(ExitCode.Ok).Lines.Length);
    }

    [Fact]
    public async Task The_nodes_command_lists_each_node_with_its_state()
    {
        var response = (await node.Tool.RunAsync("nodes", "--json")).Ends(ExitCode.Ok).Json;
        Assert.Single(response.GetProperty("nodes").EnumerateArray());
        Assert.Contains("alive", (await node.Tool.RunAsync("nodes")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_series_command_prints_a_time_series_table()
    {
        (await node.Tool.RunAsync("invoke", "shop/greet", "Ada")).Ends(ExitCode.Ok);
        var response = await node.Tool.RunAsync("series", "--minutes", "5");
        Assert.StartsWith("FROM", response.Ends(ExitCode.Ok).Lines[0], StringComparison.Ordinal);
        Assert.True(response.Lines.Length > 1);
    }

    [Fact]
    public async Task The_session_command_prints_the_role_of_the_caller()
    {
        var response = (await node.Tool.RunAsync("session")).Ends(ExitCode.Ok);
        Assert.Contains("deploy", response.Out, StringComparison.Ordinal);
    }

    [FullRunFact]
    [ExpectsLog(LogId.FunctionThrew)]
    public async Task The_events_command_prints_failures_live()
    {
        var end = new TaskCompletionSource();
        var failing = FailAsync(end.Task);
        var response = await node.Tool.RunUntilAsync(text => text.Contains("failure"), "events");
        end.SetResult();
        await failing;
        Assert.Contains("shop/break", response.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Wait_succeeds_when_the_node_is_ready_or_quiet()
    {
        (await node.Tool.RunAsync("wait", "ready")).Ends(ExitCode.Ok);
        (await node.Tool.RunAsync("wait", "quiet")).Ends(ExitCode.Ok);
    }

    [Fact]
    public async Task Wait_times_out_when_the_node_is_unreachable()
    {
        var nowhere = new ToolSession { Node = new Uri($"http://{IPAddress.Loopback}:1") };
        (await nowhere.RunAsync("wait", "ready", "--timeout", "1ms")).Ends(ExitCode.TimedOut);
    }

    private async Task FailAsync(Task end)
    {
        while (!end.IsCompleted)
        {
            await node.Tool.RunAsync("invoke", "shop/break");
            await Task.Delay(50, TestContext.Current.CancellationToken);
        }
    }
}
