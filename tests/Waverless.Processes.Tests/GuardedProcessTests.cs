using Waverless.Processes.Starting;
using Waverless.Processes.Support;

namespace Waverless.Processes;

/// <summary>A process is killed when its object is disposed.</summary>
public sealed class GuardedProcessTests
{
    private static readonly TimeSpan _patience = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task A_process_killed_during_startup_exits()
    {
        ProcessPackage.RequireProgram("sleep");
        var variables = new Dictionary<string, string> { ["PATH"] = "/usr/bin:/bin" };
        var plan = new StartPlan("tested", Path.GetTempPath(), "sleep", ["1000"], variables);
        for (var moment = 0; moment < 20; moment++)
        {
            using var process = GuardedProcess.Start(plan, null, (_, _) => { });
            await Task.Delay(moment / 2, TestContext.Current.CancellationToken);
            process.Kill();
            Assert.NotEqual(0, await process.Exited.WaitAsync(_patience));
        }
    }
}
