using Waverless.Processes.Support;

namespace Waverless.Processes;

/// <summary>A standby process replaces a process that has ended.</summary>
public sealed class StandbyTests : IDisposable
{
    private readonly string _folder = Directory
        .CreateTempSubdirectory("waverless-standby-")
        .FullName;

    private string Starts => Path.Combine(_folder, "starts");

    [FullRunFact]
    [ExpectsLog(LogId.ProcessEnded)]
    public async Task A_standby_process_takes_over_and_a_new_standby_is_started()
    {
        await using var node = await StartAsync("tested");
        for (var number = 1; number <= 3; number++)
        {
            Assert.Equal($"{number}", await node.TextAsync("variable", "NUMBER"));
            // The next standby process is started while this process is running.
            await Eventually.HoldsAsync(() => Task.FromResult(Count() == number + 1));
            await RememberingApp.DieAsync(node);
        }
    }

    // A child of a killed shell can still write an error.
    [FullRunFact]
    [ExpectsLog(LogId.ProcessEnded, LogId.StandbyFailed, LogId.ProcessOutput)]
    public async Task A_killed_standby_process_is_replaced()
    {
        await using var node = await StartAsync("tested");
        Assert.Equal("1", await node.TextAsync("variable", "NUMBER"));
        for (var number = 2; number <= 4; number++)
        {
            await Eventually.HoldsAsync(() => Task.FromResult(Count() == number));
            // Kills one process before it is ready, and one afterwards.
            await Task.Delay((number - 2) * 1_000, TestContext.Current.CancellationToken);
            Signals.Send(File.ReadAllLines(Starts)[^1], Signals.Kill);
        }

        await Eventually.HoldsAsync(() => Task.FromResult(Count() == 5));
        await RememberingApp.DieAsync(node);
        Assert.Equal("5", await node.TextAsync("variable", "NUMBER"));
    }

    [FullRunFact]
    [ExpectsLog(LogId.ProcessEnded)]
    public async Task An_app_without_standby_starts_no_extra_process()
    {
        await using var node = await StartAsync("other");
        await node.TextAsync("folder");
        await RememberingApp.DieAsync(node);
        await Task.Delay(TimeSpan.FromSeconds(2), TestContext.Current.CancellationToken);
        Assert.Equal(2, Count());
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private Task<ProcessNode> StartAsync(string app) =>
        RememberingApp.StartAsync(
            options =>
            {
                options.Checkpoints = false;
                options.Standby.Add(app);
            },
            $"echo $$ >> '{Starts}'; export NUMBER=$(grep -c . '{Starts}')"
        );

    private int Count() => File.ReadAllLines(Starts).Length;
}
