using Waverless.Processes.Support;

namespace Waverless.Processes;

public sealed class FullDiskTests
{
    [Fact]
    [ExpectsLog(LogId.ProcessOutput)]
    public async Task A_log_without_room_hurts_neither_the_process_that_fills_it_nor_its_callers()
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
