using Waverless.Processes.Support;

namespace Waverless.Processes;

public sealed class FullDiskTests
{
    [Fact]
    [ExpectsLog(LogId.ProcessOutput)]
    public async Task A_full_log_disk_does_not_block_the_process_or_fail_its_calls()
    {
        // More lines than fit into a pipe without a reader.
        const int Lines = 200;
        FullDiskLog.Require();
        using var log = new FullDiskLog();
        await using var node = await ProcessNode.StartAsync(
            ProcessPackage.OfFunctions(ProcessPackage.Manifest("print", "echo")),
            log: log
        );
        var line = new string('x', 1000);
        for (var number = 0; number < Lines; number++)
        {
            await node.TextAsync("print", line);
        }

        Assert.Equal("still there", await node.TextAsync("echo", "still there"));
        await Eventually.HoldsAsync(() => Task.FromResult(log.Failures >= Lines));
    }
}
