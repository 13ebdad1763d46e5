using Microsoft.Extensions.DependencyInjection;
using Waverless.Cli.Hosts;
using Waverless.Workflows;

namespace Waverless.Cli;

public sealed class SearchCommandTests(ToolNode node) : IClassFixture<ToolNode>
{
    [Fact]
    public async Task The_matches_of_a_search_are_counted_and_then_terminated()
    {
        var flows = node.Services.GetRequiredService<IWorkflows>();
        foreach (var id in (string[])["a", "b"])
        {
            await flows.StartAsync(
                "shop/approve",
                "tea",
                new WorkflowOptions { Id = id, Tags = ["all", $"order:{id}"] }
            );
        }

        Assert.Matches(
            @"^FUNCTION.*\n.* a +running .*order:a.*\s*$",
            await RunAsync("search workflows --tag all --tag order:a --from 1h")
        );
        Assert.DoesNotContain("running", await RunAsync("search workflows --to 1h"));
        var counted = await RunAsync("bulk terminate workflows --tag order:a");
        Assert.StartsWith("workflows to terminate: 1.", counted);

        var operation = counted.Trim().Split(' ')[^1];
        Assert.StartsWith("1 of 1 changed", await RunAsync($"bulk run {operation}"));
        Assert.Equal(WorkflowState.Terminated, (await flows.WaitAsync("shop/approve", "a"))!.State);
        Assert.Contains(operation, await RunAsync("bulk list"));
        Assert.DoesNotContain("shop/approve", await RunAsync($"bulk failures {operation}"));
        Assert.Contains("1 of 1 changed", await RunAsync("bulk cancel workflows --yes"));
        Assert.Contains("0 of 0 changed", await RunAsync("bulk retry jobs --yes"));
    }

    [Theory]
    [InlineData("search jobs --from 1.2.2027")]
    [InlineData("bulk cancel jobs --to 01/02/2027")]
    public async Task A_date_with_an_ambiguous_month_is_refused(string line) =>
        Assert.Contains(
            "expected a time such as",
            (await node.Tool.RunAsync(line.Split(' '))).Ends(ExitCode.Usage).Error
        );

    private async Task<string> RunAsync(string line) =>
        (await node.Tool.RunAsync(line.Split(' '))).Ends(ExitCode.Ok).Out;
}
