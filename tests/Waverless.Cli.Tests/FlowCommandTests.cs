using Microsoft.Extensions.DependencyInjection;
using Waverless.Cli.Hosts;
using Waverless.Jobs;

namespace Waverless.Cli;

public sealed class FlowCommandTests(ToolNode node) : IClassFixture<ToolNode>
{
    [FullRunFact]
    public async Task A_key_is_paused_inspected_and_resumed()
    {
        var jobs = node.Services.GetRequiredService<IJobs>();
        await PrintsAsync("flow pause * a/ü&b", "Paused key 'a/ü&b' of all apps");
        var id = await jobs.EnqueueTextAsync("shop/greet", "ada", new() { FairnessKey = "a/ü&b" });

        await PrintsAsync("flow queues", @"shop/greet\s+a/ü&b\s+1\s.*pause");
        await PrintsAsync("flow waiting shop/greet a/ü&b", "job.*pause");
        await PrintsAsync($"jobs show {id}", "waits for.*pause");
        await PrintsAsync("flow resume shop/greet a/ü&b", "of all apps is still paused");
        await PrintsAsync("flow resume * a/ü&b", "Resumed");
        await Eventually.HoldsAsync(async () => await jobs.FindAsync(id) is { HasEnded: true });
    }

    [Fact]
    public async Task Timers_weights_and_limits_are_changed_and_listed()
    {
        await PrintsAsync("flow pause shop --timer tidy", "Paused timer 'shop/tidy'");
        await PrintsAsync("timers", @"paused\s+shop/tidy");
        await PrintsAsync("flow set-key shop acme --weight 0.005 --backlog-max 70", "Changed");
        await PrintsAsync("flow rules", @"key 'acme' of app 'shop'.*0\.005\s+70");
        await PrintsAsync("flow set-limit mail --rate 50/1m", "Changed");
        await PrintsAsync("flow limits", @"mail\s+50/1m\s+8\s.*changed");
        await PrintsAsync("flow reset-limit mail", "Reset");
        await PrintsAsync("flow resume-limit mail", "Resumed");
        await PrintsAsync("flow limits", "declared");
    }

    private async Task PrintsAsync(string line, string pattern) =>
        Assert.Matches(pattern, (await node.Tool.RunAsync(line.Split(' '))).Ends(ExitCode.Ok).Out);
}
