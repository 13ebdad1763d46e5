using System.Globalization;
using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Events;

/// <summary>
/// If commits are synced to the disk, completions of events wait a moment for another commit that
/// can include them.
/// </summary>
public sealed class CompletionDelayTests
{
    private const int DelayMs = 1_000;
    private readonly Sim _sim = Create(isForced: true);
    private readonly List<(int Events, int Completions)> _commits = [];
    private int _runs;

    private static Sim Create(bool isForced) =>
        new()
        {
            IsForced = isForced,
            Settings = new() { Events = new EventBounds { CompletionDelayMsMax = DelayMs } },
        };

    private async Task<SimNode> BootAsync(Sim sim)
    {
        var node = await sim.BootAsync();
        node.Engine.Fault = (_, commit) =>
        {
            _commits.Add((commit.EventCount, commit.CompletionCount));
            return null;
        };
        return node;
    }

    private void App(Sim sim) =>
        sim.App("app")
            .Function("root", f => f.Rpc().Writes("in_{}"), call => call.SetAsync("in_1", "x"))
            .Function(
                "on",
                f => f.OnSet("in_{}"),
                _ =>
                {
                    _runs++;
                    return Task.CompletedTask;
                }
            );

    [Fact]
    public void An_event_completion_is_written_with_the_next_commit()
    {
        App(_sim);
        _sim.Run(async () =>
        {
            var node = await BootAsync(_sim);
            await node.Store("app").SetTextAsync("in_1", "x");
            await _sim.UntilAsync(() => _runs == 1);
            await _sim.DelayAsync(DelayMs / 4);
            Assert.Equal(1, await node.StoredEventsAsync("app"));

            await node.Store("app").SetTextAsync("other", "x");
            Assert.Equal(0, await node.StoredEventsAsync("app"));
            await _sim.DelayAsync(DelayMs * 3);
            Assert.Equal([(1, 0), (0, 1)], _commits);
            Assert.Equal(0, node.Node.Backlog.Of("app"));
        });
    }

    [Fact]
    public void A_completion_is_committed_alone_after_the_delay_if_no_commit_follows()
    {
        App(_sim);
        _sim.Run(async () =>
        {
            var node = await BootAsync(_sim);
            await node.Store("app").SetTextAsync("in_1", "x");
            await _sim.DelayAsync(DelayMs / 2);
            Assert.Equal((1, 1), (_runs, await node.StoredEventsAsync("app")));

            // The timer of the first completion, which is already committed, must not affect the
            // second one.
            await node.Store("app").SetTextAsync("in_2", "x");
            await _sim.DelayAsync(DelayMs * 3 / 4);
            Assert.Equal((2, 1), (_runs, await node.StoredEventsAsync("app")));

            await _sim.DelayAsync(DelayMs / 2);
            Assert.Equal(0, await node.StoredEventsAsync("app"));
            Assert.Equal([(1, 0), (1, 1), (0, 1)], _commits);
        });
    }

    [Fact]
    public void Completions_are_not_delayed_when_a_caller_waits_for_the_cascade()
    {
        App(_sim);
        _sim.Run(async () =>
        {
            var node = await BootAsync(_sim);
            var began = _sim.Time.GetUtcNow();
            var result = await node.CallAsync("app/root", cascade: true);
            Assert.True(result.IsCompleted, result.Error);
            Assert.Equal(1, _runs);
            Assert.Equal(began, _sim.Time.GetUtcNow());
        });
    }

    [Fact]
    public void Each_commit_of_a_new_chain_includes_the_completion_of_the_previous_event()
    {
        const int Links = 10;
        _sim.App("app")
            .Function("root", f => f.Rpc().Writes("n"), call => call.SetAsync("n", "0"))
            .Function("link", f => f.OnSet("n").Reads("n").Writes("n"), LinkAsync);
        _sim.Run(async () =>
        {
            var node = await BootAsync(_sim);
            var began = _sim.Time.GetUtcNow();
            var result = await node.CallAsync("app/root", cascade: true);
            Assert.True(result.IsCompleted, result.Error);
            Assert.Equal(began, _sim.Time.GetUtcNow());

            // One commit per hop, which includes the completion of the previous hop, and one for
            // the last completion.
            Assert.Equal(Links + 2, _commits.Count);
            Assert.Equal(Links + 1, _commits.Sum(commit => commit.Completions));
        });

        static async Task LinkAsync(ScriptCall call)
        {
            var n = int.Parse(await call.GetAsync("n") ?? "0", CultureInfo.InvariantCulture);
            if (n < Links)
            {
                await call.SetAsync("n", (n + 1).ToString(CultureInfo.InvariantCulture));
            }
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_chain_of_slow_runs_commits_once_per_hop(bool isAwaited)
    {
        const int Links = 100;
        var sim = Create(isForced: false);
        sim.App("app")
            .Function("root", f => f.Rpc().Writes("n"), call => call.SetAsync("n", "x"))
            .Function(
                "link",
                f => f.OnSet("n").Writes("n"),
                async call =>
                {
                    await sim.DelayAsync(3);
                    if (++_runs <= Links)
                    {
                        await call.SetAsync("n", "x");
                    }
                }
            );
        sim.Run(async () =>
        {
            var node = await BootAsync(sim);
            await node.CallAsync("app/root", cascade: isAwaited);
            await node.DrainedAsync("app");

            Assert.Equal(Links + 2, _commits.Count);
            Assert.Equal(Links + 1, _commits.Sum(commit => commit.Completions));
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_completion_does_not_wait_for_a_long_next_run(bool isAwaited)
    {
        var sim = Create(isForced: false);
        sim.App("app")
            .Function("root", f => f.Rpc().Writes("n"), call => call.SetAsync("n", "x"))
            .Function(
                "on",
                f => f.OnSet("n"),
                async _ => await sim.DelayAsync(++_runs == 1 ? 100 : 900)
            );
        sim.Run(async () =>
        {
            var node = await BootAsync(sim);
            var first = node.CallAsync("app/root", cascade: isAwaited);
            await sim.DelayAsync(50);
            await node.CallAsync("app/root");
            await sim.DelayAsync(isAwaited ? 51 : 61);

            Assert.Equal((2, 1), (_runs, await node.StoredEventsAsync("app")));
            Assert.True(first.IsCompleted);
            Assert.True((await first).IsCompleted);
        });
    }

    [Fact]
    public void A_crash_before_the_completion_is_committed_runs_the_function_again()
    {
        App(_sim);
        _sim.Run(async () =>
        {
            var node = await BootAsync(_sim);
            await node.Store("app").SetTextAsync("in_1", "x");
            await _sim.UntilAsync(() => _runs == 1);
            node.Crash();

            node = await BootAsync(_sim);
            await node.DrainedAsync("app");
            Assert.Equal(2, _runs);
            Assert.Equal(0, await node.StoredEventsAsync("app"));
        });
    }

    [Fact]
    public void Stopping_the_node_commits_pending_completions()
    {
        App(_sim);
        _sim.Run(async () =>
        {
            var node = await BootAsync(_sim);
            await node.Store("app").SetTextAsync("in_1", "x");
            await _sim.UntilAsync(() => _runs == 1);
            await node.Node.StopAsync(CancellationToken.None);

            node = await BootAsync(_sim);
            Assert.Equal(0, await node.StoredEventsAsync("app"));
            await _sim.DelayAsync(DelayMs * 3);
            Assert.Equal(1, _runs);
        });
    }

    [Fact]
    public void Completions_are_not_delayed_when_commits_are_not_forced_to_disk()
    {
        var sim = Create(isForced: false);
        App(sim);
        sim.Run(async () =>
        {
            var node = await BootAsync(sim);
            await node.Store("app").SetTextAsync("in_1", "x");
            await sim.UntilAsync(() => _runs == 1);
            Assert.Equal(0, await node.StoredEventsAsync("app"));
            Assert.Equal([(1, 0), (0, 1)], _commits);
        });
    }
}
