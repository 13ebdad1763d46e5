using Microsoft.Extensions.DependencyInjection;
using Waverless.Cli.Hosts;
using Waverless.Jobs;
using Waverless.Workflows;

namespace Waverless.Cli;

[ExpectsLog(LogId.FunctionThrew, LogId.EventFailed, LogId.DeadLetter)]
public sealed class EventCommandTests(ToolNode node) : IClassFixture<ToolNode>
{
    [Fact]
    public async Task Dead_letters_are_listed_shown_replayed_and_dropped()
    {
        var first = await BreakAsync("a");
        var shown = (await node.Tool.RunAsync("deadletters", "show", first)).Ends(ExitCode.Ok).Out;
        Assert.Contains("It is broken.", shown, StringComparison.Ordinal);
        Assert.Matches(@"stack trace:\s+System\.\w+Exception: It is broken\.\s+at ", shown);

        (await node.Tool.RunAsync("deadletters", "replay", first)).Ends(ExitCode.Ok);
        (await node.Tool.RunAsync("wait", "quiet")).Ends(ExitCode.Ok);
        var again = await FindAsync("a");
        (await node.Tool.RunAsync("deadletters", "drop", again)).Ends(ExitCode.Ok);
        (await node.Tool.RunAsync("deadletters", "show", again)).Ends(ExitCode.NotFound);
    }

    [Fact]
    public async Task Dropping_dead_letters_without_a_filter_is_a_usage_error()
    {
        await BreakAsync("b");
        (await node.Tool.RunAsync("deadletters", "drop")).Ends(ExitCode.Usage);
        await FindAsync("b");
    }

    [Fact]
    public async Task The_timers_command_lists_the_timers_of_an_app()
    {
        var response = (await node.Tool.RunAsync("timers", "--app", "shop")).Ends(ExitCode.Ok);
        Assert.Contains("shop/tidy", response.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Jobs_are_listed_shown_and_cancelled()
    {
        var jobs = node.Services.GetRequiredService<IJobs>();
        var id = await jobs.EnqueueTextAsync("shop/greet", "ada");
        await jobs.WaitAsync(id);
        var delay = new JobOptions { Delay = TimeSpan.FromHours(1) };
        var later = await jobs.EnqueueTextAsync("shop/greet", "bob", delay);

        var list = (await node.Tool.RunAsync("jobs", "list", "--app", "shop")).Ends(ExitCode.Ok);
        var shown = (await node.Tool.RunAsync("jobs", "show", id)).Ends(ExitCode.Ok);
        var cancelled = (await node.Tool.RunAsync("jobs", "cancel", later)).Ends(ExitCode.Ok);

        Assert.Contains(later, list.Out, StringComparison.Ordinal);
        Assert.Contains("succeeded", list.Out, StringComparison.Ordinal);
        Assert.Contains("hello ada", shown.Out, StringComparison.Ordinal);
        Assert.Equal("cancelled", cancelled.Lines[0]);
        (await node.Tool.RunAsync("jobs", "show", "none")).Ends(ExitCode.NotFound);
    }

    [Fact]
    public async Task Workflows_can_be_started_shown_retried_and_terminated()
    {
        async Task<string> RunAsync(params string[] line) =>
            (await node.Tool.RunAsync(["workflows", .. line])).Ends(ExitCode.Ok).Out;
        const string Approve = "shop/approve";
        var id = (await RunAsync("start", Approve, "\"tea\"", "--id", "order 7")).Trim();
        Assert.Equal("order 7", id);
        (await node.Tool.RunAsync("wait", "quiet")).Ends(ExitCode.Ok);
        Assert.Contains("event 'decision'", await RunAsync("list", "--app", "shop"));

        Assert.Equal("sent", (await RunAsync("raise", Approve, id, "decision", "\"yes\"")).Trim());
        var workflows = node.Services.GetRequiredService<IWorkflows>();
        await workflows.WaitAsync(Approve, id);
        var asked = await node.Tool.RunAsync("workflows", "request", Approve, id, "state");
        Assert.Contains("has no reply", asked.Ends(ExitCode.Failed).Error);

        var shown = await RunAsync("show", Approve, id);
        Assert.Contains("tea: yes", shown, StringComparison.Ordinal);
        Assert.Contains("decision", shown, StringComparison.Ordinal);
        Assert.Contains("already ended", await RunAsync("cancel", Approve, id));
        Assert.Contains("Use --step", await RunAsync("retry", Approve, id));
        Assert.Contains(id, await RunAsync("list", "--function", Approve));
        Assert.Equal("continues", (await RunAsync("retry", Approve, id, "--step", "0")).Trim());
        var other = (await RunAsync("start", Approve, "\"milk\"")).Trim();
        Assert.Equal("terminated", (await RunAsync("terminate", Approve, other)).Trim());
        (await node.Tool.RunAsync("workflows", "show", Approve, "none")).Ends(ExitCode.NotFound);
        (await node.Tool.RunAsync("workflows", "show", "approve", "none")).Ends(ExitCode.Usage);
        (await node.Tool.RunAsync("workflows", "cancel", Approve, "..")).Ends(ExitCode.Usage);
    }

    [Fact]
    public async Task A_dry_run_shows_the_steps_of_a_retry_and_changes_nothing()
    {
        const string Approve = "shop/approve";
        var workflows = node.Services.GetRequiredService<IWorkflows>();
        var id = await workflows.StartAsync(Approve, "rice");
        await workflows.RaiseEventAsync(Approve, id, "decision", "yes");
        var ended = await workflows.WaitAsync(Approve, id);
        string[] line = ["workflows", "retry", Approve, id, "--dry-run"];

        var shown = await node.Tool.RunAsync([.. line, "--step", "0"]);
        var refused = await node.Tool.RunAsync(line);

        Assert.Matches("1 +wait +decision +succeeded, not undone", shown.Ends(ExitCode.Ok).Out);
        Assert.Contains("has not failed", refused.Ends(ExitCode.Failed).Error);
        Assert.Equal(ended!.EndedAt, (await workflows.FindAsync(Approve, id))!.EndedAt);
    }

    [Fact]
    public async Task Mistakes_in_commands_do_not_change_a_workflow()
    {
        async Task<string> RejectedAsync(params string[] line) =>
            (await node.Tool.RunAsync(["workflows", .. line])).Ends(ExitCode.Usage).Error;
        const string Approve = "shop/approve";
        var workflows = node.Services.GetRequiredService<IWorkflows>();
        var id = await workflows.StartAsync(Approve, "rice");
        (await node.Tool.RunAsync("wait", "quiet")).Ends(ExitCode.Ok);

        Assert.Contains("not valid JSON", await RejectedAsync("start", Approve, "{id:1}"));
        Assert.Contains(
            "not valid JSON",
            await RejectedAsync("raise", Approve, id, "decision", "yes")
        );
        Assert.Contains(
            "not valid JSON",
            await RejectedAsync("raise", Approve, id, "decision", "1 2")
        );
        Assert.Contains("has no step 9", await RejectedAsync("retry", Approve, id, "--step", "9"));
        Assert.Contains(
            "step numbers",
            await RejectedAsync("retry", Approve, id, "--undone", "one")
        );
        Assert.Contains(
            "undone step 1",
            await RejectedAsync("retry", Approve, id, "--step", "0", "--undone", "1")
        );
        Assert.Contains("needs a step", await RejectedAsync("retry", Approve, id, "\"milk\""));

        var shown = (await node.Tool.RunAsync("workflows", "show", Approve, id)).Ends(ExitCode.Ok);
        Assert.Matches("waits for: +[a-z ]*event 'decision'", shown.Out);
        Assert.Matches("0 +start .*\"rice\"", shown.Out);
        Assert.Equal(2, (await workflows.ReadHistoryAsync(Approve, id))!.Count);
    }

    [Fact]
    public async Task Triggers_pause_and_resume()
    {
        var paused = (await node.Tool.RunAsync("triggers", "pause")).Ends(ExitCode.Ok);
        Assert.Equal("paused", paused.Lines[0]);
        (await node.Tool.RunAsync("triggers", "resume")).Ends(ExitCode.Ok);
        var status = await node.Tool.RunAsync("triggers", "status", "--json");
        Assert.False(status.Ends(ExitCode.Ok).Json.GetProperty("paused").GetBoolean());
    }

    /// <summary>Creates an event whose function always fails.</summary>
    private async Task<string> BreakAsync(string name)
    {
        (await node.Tool.RunAsync("kv", "set", "shop", $"broken_{name}", "x")).Ends(ExitCode.Ok);
        (await node.Tool.RunAsync("wait", "quiet")).Ends(ExitCode.Ok);
        return await FindAsync(name);
    }

    private async Task<string> FindAsync(string name)
    {
        string[] line = ["deadletters", "list", "--key-prefix", $"broken_{name}", "--json"];
        var list = (await node.Tool.RunAsync(line)).Ends(ExitCode.Ok).Json;
        var letter = Assert.Single(list.GetProperty("deadLetters").EnumerateArray());
        return letter.GetProperty("id").GetString()!;
    }
}
