using System.Collections.Concurrent;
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

    [Fact]
    public async Task A_process_receives_variables_whose_names_a_shell_drops()
    {
        ProcessPackage.RequireProgram("env");
        var variables = new Dictionary<string, string>
        {
            ["PATH"] = "/usr/bin:/bin",
            ["ConnectionStrings__shop-db"] = "Host=db; Password='a \"b' ${PATH} \\_ #",
            ["Logging__LogLevel__Microsoft.AspNetCore"] = "",
            ["-it's a \\name"] = "1",
            ["2fa"] = "on",
        };
        var plan = new StartPlan("tested", Path.GetTempPath(), "env", [], variables);
        var lines = new ConcurrentQueue<string>();

        using var process = GuardedProcess.Start(plan, null, (line, _) => lines.Enqueue(line));

        Assert.Equal(0, await process.Exited.WaitAsync(_patience));
        Assert.All(variables, one => Assert.Contains($"{one.Key}={one.Value}", lines));
    }
}
