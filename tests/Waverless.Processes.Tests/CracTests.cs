using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Processes.Checkpoints;
using Waverless.Processes.Starting;
using Waverless.Processes.Support;

namespace Waverless.Processes;

/// <summary>
/// Checkpoints by a JDK with CRaC, which is simulated. The tests check the options that the node
/// passes, and the behavior if the JDK does not create a checkpoint.
/// </summary>
public sealed class CracTests : IDisposable
{
    private const int Made = 6008;
    private const int NotMade = 6009;
    private const int NotRestored = 6010;

    private static readonly TimeSpan _long = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan _short = TimeSpan.FromSeconds(2);

    private readonly CracJdk _jdk = new();

    public void Dispose() => _jdk.Dispose();

    [FullRunFact]
    [ExpectsLog(LogId.ProcessEnded)]
    public async Task A_process_is_checkpointed_once_and_later_processes_are_restored()
    {
        await using var node = await _jdk.StartAsync(_long);
        Assert.Equal("no", await node.TextAsync("variable", "RESTORED"));
        await LoggedAsync(node, Made);
        Assert.Equal("yes", await node.TextAsync("variable", "RESTORED"));
        await RememberingApp.DieAsync(node);
        Assert.Equal("yes", await node.TextAsync("variable", "RESTORED"));
        var starts = _jdk.Starts;
        var image = starts[0].Split(' ')[0].Split('=')[1];
        Assert.Equal(
            [
                $"-XX:CRaCCheckpointTo={image} -XX:-UsePerfData -jar app.jar",
                $"-XX:CRaCRestoreFrom={image}",
                $"-XX:CRaCRestoreFrom={image}",
            ],
            starts
        );
    }

    [FullRunFact]
    [ExpectsLog(LogId.ProcessEnded, LogId.ProcessRestoreFailed)]
    public async Task A_checkpoint_whose_restore_hangs_is_not_tried_again()
    {
        await using var node = await _jdk.StartAsync(_short);
        _jdk.Hang("hang-restore");
        await node.TextAsync("folder");
        await LoggedAsync(node, NotRestored);
        Assert.Equal("no", await node.TextAsync("variable", "RESTORED"));
        await RememberingApp.DieAsync(node);
        Assert.Equal("no", await node.TextAsync("variable", "RESTORED"));
        Assert.Single(node.Logs.GetSnapshot(), log => log.Id.Id == NotRestored);
        Assert.Single(_jdk.Starts, start => start.Contains("CRaCRestoreFrom"));
    }

    [FullRunFact]
    [ExpectsLog(LogId.ProcessCheckpointFailed, LogId.ProcessEnded)]
    public async Task A_process_whose_checkpoint_times_out_is_replaced()
    {
        await using var node = await _jdk.StartAsync(_short);
        _jdk.Hang("hang-checkpoint");
        await node.TextAsync("remember", "before");
        await LoggedAsync(node, NotMade);
        Assert.Equal("after", await node.TextAsync("remember", "after"));
        Assert.DoesNotContain(_jdk.Starts, start => start.Contains("CRaCRestoreFrom"));
    }

    [Fact]
    public async Task The_probe_detects_a_JDK_without_CRaC_by_the_rejected_option()
    {
        ProcessPackage.RequireProgram("java");
        var java = SystemProgram.Find("java");
        Assert.SkipWhen(java is null, "No JDK is installed in the system folders.");
        var obstacle = await new CracCheckpointer(java, NullLogger.Instance).ProbeAsync();
        Assert.SkipWhen(obstacle is null, "This JDK has CRaC.");
        Assert.Contains("CRaCCheckpointTo", obstacle, StringComparison.Ordinal);
    }

    private static Task LoggedAsync(ProcessNode node, int id) =>
        Eventually.HoldsAsync(() =>
            Task.FromResult(node.Logs.GetSnapshot().Any(log => log.Id.Id == id))
        );
}
