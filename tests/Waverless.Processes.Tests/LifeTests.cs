using Waverless.Invocations;
using Waverless.Processes.Support;

namespace Waverless.Processes;

/// <summary>
/// Processes start, crash, hang and stop. The node continues and logs the reason.
/// </summary>
public sealed class LifeTests
{
    private const int Started = 6000;

    [Fact]
    [ExpectsLog(LogId.ProcessEnded)]
    public async Task A_process_that_dies_fails_its_calls_and_is_started_again()
    {
        await using var node = await StartAsync("exit", "pid", "spin");
        var first = await node.TextAsync("pid");
        var beside = node.CallAsync("spin");
        var died = await node.CallAsync("exit", "3");
        Assert.Equal(InvocationStatus.Trapped, died.Status);
        Assert.Equal(InvocationStatus.Trapped, (await beside).Status);
        await Eventually.HoldsAsync(async () => (await node.CallAsync("pid")).IsCompleted);
        Assert.NotEqual(first, await node.TextAsync("pid"));
        Assert.Contains(node.Logs.GetSnapshot(), log => log.Message.Contains("exit code 3"));
    }

    [FullRunFact]
    [ExpectsLog(LogId.ProcessEnded, LogId.ProcessSilent)]
    public async Task A_process_that_hangs_is_killed_and_started_again()
    {
        var silence = TimeSpan.FromSeconds(1);
        await using var node = await StartAsync(
            options => options.SilenceTimeout = silence,
            "hang",
            "echo"
        );
        var hung = await node.CallAsync("hang");
        Assert.Equal(InvocationStatus.Trapped, hung.Status);
        Assert.Contains("did not respond", hung.Error, StringComparison.Ordinal);
        await Eventually.HoldsAsync(async () => (await node.CallAsync("echo")).IsCompleted);
    }

    [Fact]
    public async Task An_idle_process_ends_and_the_next_call_starts_another()
    {
        var idle = TimeSpan.FromMilliseconds(300);
        await using var node = await StartAsync(options => options.IdleTimeout = idle, "pid");
        var first = await node.TextAsync("pid");
        await Eventually.HoldsAsync(() => Task.FromResult(!Signals.IsThere(first)));
        // Counts the starts, because a process that was restored from a checkpoint returns its old
        // id.
        var before = Starts();
        await node.TextAsync("pid");
        Assert.True(Starts() > before);

        int Starts() => node.Logs.GetSnapshot().Count(log => log.Id.Id == Started);
    }

    [Fact]
    public async Task Child_processes_exit_when_the_node_stops()
    {
        string child;
        await using (var node = await StartAsync("fork"))
        {
            child = await node.TextAsync("fork");
            Assert.True(Signals.IsThere(child));
        }

        await Eventually.HoldsAsync(() => Task.FromResult(!Signals.IsThere(child)));
    }

    [Fact]
    [ExpectsLog(LogId.ProcessEnded)]
    public async Task A_process_that_exceeds_RequestsMax_fails_its_call_as_Trapped()
    {
        await using var node = await StartAsync(
            options => options.RequestsMax = 100,
            "flood",
            "echo"
        );
        var result = await node.CallAsync("flood", "1000");
        Assert.Equal(InvocationStatus.Trapped, result.Status);
        Assert.Contains("more than 100", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    [ExpectsLog(LogId.ProcessStartFailed, LogId.ProcessOutput)]
    public async Task A_failed_start_returns_the_error_output_and_is_not_retried_for_every_call()
    {
        var package = ProcessPackage.OfScript(
            "echo started >> starts; echo 'no such model' >&2; exit 9",
            ProcessPackage.Manifest("echo")
        );
        await using var node = await ProcessNode.StartAsync(package);
        var first = await node.CallAsync("echo");
        Assert.Equal(InvocationStatus.Unavailable, first.Status);
        Assert.Contains("exit code 9", first.Error, StringComparison.Ordinal);
        Assert.Contains("no such model", first.Error, StringComparison.Ordinal);
        var calls = await Task.WhenAll(
            Enumerable.Range(0, 200).Select(_ => node.CallAsync("echo"))
        );
        Assert.All(calls, call => Assert.Equal(InvocationStatus.Unavailable, call.Status));
        var starts = node.Logs.GetSnapshot().Count(log => log.Id.Id == 6001);
        Assert.InRange(starts, 1, 20);
    }

    [Fact]
    [ExpectsLog(LogId.ProcessStartFailed)]
    public async Task A_start_fails_and_names_a_declared_function_that_has_no_handler()
    {
        await using var node = await StartAsync("echo", "forgotten");
        var result = await node.CallAsync("echo");
        Assert.Equal(InvocationStatus.Unavailable, result.Status);
        Assert.Contains("'forgotten'", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    [ExpectsLog(LogId.ProcessStartFailed)]
    public async Task A_program_that_never_becomes_ready_fails_after_StartTimeout()
    {
        var package = ProcessPackage.OfScript("sleep 600", ProcessPackage.Manifest("echo"));
        await using var node = await ProcessNode.StartAsync(
            package,
            options => options.StartTimeout = TimeSpan.FromMilliseconds(200)
        );
        var result = await node.CallAsync("echo");
        Assert.Equal(InvocationStatus.Unavailable, result.Status);
        Assert.Contains("00:00:00.2", result.Error, StringComparison.Ordinal);
    }

    private static Task<ProcessNode> StartAsync(params string[] functions) =>
        StartAsync(null, functions);

    private static Task<ProcessNode> StartAsync(
        Action<ProcessOptions>? configure,
        params string[] functions
    )
    {
        var manifest = ProcessPackage.Manifest(functions);
        return ProcessNode.StartAsync(ProcessPackage.OfFunctions(manifest), configure);
    }
}
