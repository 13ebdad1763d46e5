using Waverless.Crash.Node;
using Waverless.SampleProcesses;

namespace Waverless.Crash;

/// <summary>
/// Kills a node at named places in the code and at random moments, while it processes transfers,
/// messages, workflows, timers, expiring keys, locks and backups, and checks its data after the restart.
/// Environment variables: WAVERLESS_FAILPOINT_HITS is the number of kills per place (0: one kill at
/// a few places), WAVERLESS_FAILPOINT_PLACES a comma-separated list of places, WAVERLESS_KILLS the
/// number of random kills, and WAVERLESS_CHECK_SEED the random seed.
/// </summary>
[ExpectsLog(LogId.FunctionThrew, LogId.EventFailed, LogId.DeadLetter, LogId.WorkflowFailed)]
public sealed class FailpointTests(ITestOutputHelper output) : IDisposable
{
    private const StringComparison Ordinal = StringComparison.Ordinal;
    private const int TriesPerHit = 4;
    private const int CountMax = 12;
    private static readonly TimeSpan Enough = TimeSpan.FromSeconds(4);

    private readonly TemporaryFolder _folder = new();
    private readonly Random _random = new(TestSeed.Value);
    private readonly List<Load> _loads = [];

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_crash_at_any_failpoint_neither_loses_nor_duplicates_work()
    {
        var hits = CrashSettings.Get("WAVERLESS_FAILPOINT_HITS", 0);
        var all = await CrashNodeProcess.FailpointsAsync();
        Assert.True(all.Length >= 20, $"{all.Length} failpoints");

        // Other tests cover the places in restores and joins: RestoreTests and JoinCrashTests.
        var places = all.Where(place =>
                !place.StartsWith(RestoreTests.Places, Ordinal)
                && !place.StartsWith("Join", Ordinal)
            )
            .ToArray();
        _random.Shuffle(places);
        if (CrashSettings.List("WAVERLESS_FAILPOINT_PLACES") is { Length: > 0 } chosen)
        {
            Assert.Subset(all.ToHashSet(), chosen.ToHashSet());
            places = chosen;
        }
        else if (hits == 0)
        {
            places = places[..FullRun.Choose(1, 5)];
        }

        Begin();
        foreach (var place in places)
        {
            var done = 0;
            for (var tries = 0; done < Math.Max(1, hits); tries++)
            {
                Assert.True(
                    tries < TriesPerHit * Math.Max(1, hits),
                    $"{place} was hit {done} times in {tries} tries"
                );

                // Later tries use smaller counts, so that rarely used places are hit too.
                var count = tries < TriesPerHit ? _random.Next(1, CountMax) : 1;
                done += await RoundAsync($"{place}:{count}") ? 1 : 0;
            }

            output.WriteLine($"{place}: {done} exits");
        }
    }

    [Fact]
    public async Task A_kill_at_a_random_time_neither_loses_nor_duplicates_work()
    {
        var kills = CrashSettings.Get("WAVERLESS_KILLS", FullRun.Choose(1, 2));
        Begin();
        for (var kill = 0; kill < kills; kill++)
        {
            await RoundAsync(failpoint: null);
        }

        output.WriteLine($"{kills} kills");
    }

    /// <summary>Group commits exist only with Disk, and single commits only with Process.</summary>
    private string Durability() => _random.Next(2) == 0 ? "Process" : "Disk";

    private void Begin() =>
        _loads.AddRange([
            new BankLoad(_random.Next()),
            new MailLoad(),
            new LeaseLoad(),
            new ClockLoad(),
            new GuardLoad(),
            new AlbumLoad(),
            new BackupLoad(_folder.Path),
            new UploadLoad(),
            new FlowLoad(),
        ]);

    /// <summary>
    /// Runs a node until it is killed, and then checks its data. Returns whether it hit the
    /// failpoint.
    /// </summary>
    private async Task<bool> RoundAsync(string? failpoint)
    {
        var ended = await LiveAsync(failpoint);
        await using var node = await CrashNodeProcess.StartAsync(_folder.Path, null, "Process");
        Assert.NotNull(node);
        try
        {
            foreach (var load in _loads)
            {
                await load.VerifyAsync(node.Http);
            }
        }
        catch
        {
            output.WriteLine($"after {failpoint ?? "a kill"}:\n{node.Child.Output}");
            throw;
        }

        return ended;
    }

    private async Task<bool> LiveAsync(string? failpoint)
    {
        await using var node = await CrashNodeProcess.StartAsync(
            _folder.Path,
            failpoint,
            Durability()
        );
        if (node is null)
        {
            return true;
        }

        using var enough = new CancellationTokenSource();
        var calls = Task.WhenAll(_loads.Select(load => load.RunAsync(node.Http, enough.Token)));
        var moment = failpoint is null
            ? TimeSpan.FromMilliseconds(_random.Next(20, 1_500))
            : Enough;
        await Task.WhenAny(calls, Task.Delay(moment));
        var ended = node.Child.HasExited || calls.IsCompleted;
        await enough.CancelAsync();
        if (calls.IsCompleted || node.Child.HasExited)
        {
            // Only the failpoint may end the process. Any other exit is a defect.
            Assert.Equal(CrashNodeProcess.KilledExitCode, await node.Child.WaitForExitAsync());
        }
        else
        {
            await node.Child.KillAsync();
        }

        await calls;
        return ended;
    }
}
