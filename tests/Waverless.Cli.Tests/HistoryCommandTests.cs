using System.Text.Json;
using Waverless.Cli.Hosts;

namespace Waverless.Cli;

public sealed class HistoryCommandTests(ToolNode node) : IClassFixture<ToolNode>
{
    [Fact]
    public async Task History_lists_invocations_and_shows_their_input()
    {
        var entry = await RunAsync("order-1");
        var shown = (await node.Tool.RunAsync("history", IdOf(entry))).Ends(ExitCode.Ok).Out;
        Assert.Contains("shop/order", shown, StringComparison.Ordinal);
        Assert.Contains("order-1", shown, StringComparison.Ordinal);

        var list = await node.Tool.RunAsync("history", "--app", "shop", "--since", "1h");
        Assert.Contains(list.Ends(ExitCode.Ok).Lines, line => line.Contains(IdOf(entry), Ordinal));
    }

    [Fact]
    public async Task Trace_shows_the_invocations_triggered_by_a_call()
    {
        var entry = await RunAsync("order-2");
        (await node.Tool.RunAsync("wait", "quiet")).Ends(ExitCode.Ok);
        var trace = entry.GetProperty("trace").GetString()!;
        var shown = (await node.Tool.RunAsync("trace", trace)).Ends(ExitCode.Ok);
        Assert.Contains(shown.Lines, line => line.StartsWith("shop/order", Ordinal));
        Assert.Contains(shown.Lines, line => line.StartsWith("  shop/bill", Ordinal));
    }

    [Fact]
    public async Task The_last_traces_are_listed()
    {
        var entry = await RunAsync("order-listed");
        var list = (await node.Tool.RunAsync("trace", "--app", "shop")).Ends(ExitCode.Ok);
        var trace = entry.GetProperty("trace").GetString()!;
        Assert.Contains(list.Lines, line => line.StartsWith(trace, Ordinal));
    }

    [Fact]
    public async Task A_dry_run_prints_its_writes_without_committing()
    {
        var entry = await RunAsync("order-3");
        (await node.Tool.RunAsync("kv", "rm", "shop", "order_order-3")).Ends(ExitCode.Ok);
        var dry = await node.Tool.RunAsync("replay", IdOf(entry), "--dry-run");
        Assert.Contains("order_order-3", dry.Ends(ExitCode.Ok).Out, StringComparison.Ordinal);
        (await node.Tool.RunAsync("kv", "get", "shop", "order_order-3")).Ends(ExitCode.NotFound);

        (await node.Tool.RunAsync("replay", IdOf(entry))).Ends(ExitCode.Ok);
        (await node.Tool.RunAsync("kv", "get", "shop", "order_order-3")).Ends(ExitCode.Ok);
    }

    [Fact]
    public async Task Replay_without_an_id_or_filter_is_a_usage_error() =>
        (await node.Tool.RunAsync("replay")).Ends(ExitCode.Usage);

    [Fact]
    public async Task Logs_prints_the_log_lines_of_functions()
    {
        (await node.Tool.RunAsync("invoke", "shop/say", "good morning")).Ends(ExitCode.Ok);
        var response = (await node.Tool.RunAsync("logs", "--app", "shop")).Ends(ExitCode.Ok);
        Assert.Contains(response.Lines, line => line.EndsWith("shop/say: good morning", Ordinal));
    }

    [Fact]
    public async Task Logs_keeps_the_lines_of_a_stack_trace()
    {
        (await node.Tool.RunAsync("invoke", "shop/say", "broken\n  at line 3")).Ends(ExitCode.Ok);
        var lines = (await node.Tool.RunAsync("logs", "--app", "shop")).Ends(ExitCode.Ok).Lines;
        var first = Array.FindIndex(lines, line => line.EndsWith("shop/say: broken", Ordinal));
        Assert.Equal("      at line 3", lines[first + 1].TrimEnd());
    }

    [FullRunFact]
    public async Task Logs_with_follow_prints_new_lines_without_duplicates()
    {
        using var stop = new CancellationTokenSource();
        var calling = CallAsync(stop.Token);
        var response = await node.Tool.RunUntilAsync(
            text => text.Contains("follow-20", Ordinal),
            "logs",
            "-f",
            "--app",
            "shop",
            "--json"
        );
        await stop.CancelAsync();
        await calling;
        response.Ends(ExitCode.Interrupted);
        Assert.All(response.Lines, line => JsonDocument.Parse(line).Dispose());
        Assert.Distinct(response.Lines);
    }

    private const StringComparison Ordinal = StringComparison.Ordinal;

    private static string IdOf(JsonElement entry) => entry.GetProperty("id").GetString()!;

    private async Task CallAsync(CancellationToken ct)
    {
        for (var i = 0; !ct.IsCancellationRequested; i++)
        {
            await node.Tool.RunAsync(["invoke", "shop/say", $"follow-{i}"], CancellationToken.None);
        }
    }

    /// <summary>Calls a function and waits for its entry in the history.</summary>
    private async Task<JsonElement> RunAsync(string payload)
    {
        var called = await node.Tool.RunAsync("invoke", "shop/order", payload, "--json");
        var trace = called.Ends(ExitCode.Ok).Json.GetProperty("trace").GetString()!;
        return await Eventually.ReadAsync(
            async () =>
            {
                var list = await node.Tool.RunAsync(
                    "history",
                    "--function",
                    "shop/order",
                    "--json"
                );
                return list.Ends(ExitCode.Ok)
                    .Json.GetProperty("invocations")
                    .EnumerateArray()
                    .FirstOrDefault(entry => entry.GetProperty("trace").GetString() == trace);
            },
            found => found.ValueKind == JsonValueKind.Object
        );
    }
}
