using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Events;

/// <summary>Health names a function whose due events make no progress, and no other function.</summary>
public sealed class StallTests
{
    private readonly Sim _sim = new();
    private bool _isFixed;
    private int _runs;

    [Theory]
    [InlineData(InvocationStatus.Overloaded, "overload", 90)]
    [InlineData(InvocationStatus.Unavailable, "unavailable", 90)]
    [InlineData(InvocationStatus.StorageFailed, "store", 16)]
    public void Runs_without_an_attempt_slow_down_and_show_in_health(
        InvocationStatus status,
        string reason,
        int runsMax
    )
    {
        _sim.App("app")
            .Answers(
                "work",
                f => f.OnMessage(),
                _ =>
                {
                    _runs++;
                    return ValueTask.FromResult(
                        _isFixed
                            ? InvocationResult.Completed()
                            : InvocationResult.Fail(status, "The obstacle.")
                    );
                }
            );
        RunUntilFixed(1, $"without using an attempt ({reason}: ");
        Assert.InRange(_runs, 5, runsMax);
    }

    [Fact]
    public void An_event_that_has_overcome_its_obstacle_is_no_fault_during_a_long_run()
    {
        _sim.App("app")
            .Answers(
                "work",
                f => f.OnMessage().Timeout(TimeSpan.FromHours(1)),
                async _ =>
                {
                    if (++_runs <= Reruns.ReportedCount)
                    {
                        return InvocationResult.Fail(InvocationStatus.Unavailable, "The obstacle.");
                    }

                    await _sim.DelayAsync(600_000);
                    return InvocationResult.Completed();
                }
            );
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await SendAsync(node, 1);
            await _sim.DelayAsync(120_000);

            Assert.Equal(Reruns.ReportedCount + 1, _runs);
            Assert.Empty(node.Node.Health.Failing);
            await node.DrainedAsync("app");
        });
    }

    [Fact]
    public void Runs_that_outlast_their_timeout_show_in_health()
    {
        _sim.App("app")
            .Function(
                "work",
                f => f.OnMessage().Concurrency(2).Timeout(TimeSpan.FromSeconds(1)),
                _ => _sim.UntilAsync(() => _isFixed)
            );
        RunUntilFixed(
            5,
            "None of its 2 runs has ended within the timeout of 00:00:01, and 3 events wait"
        );
    }

    [Fact]
    public void Events_behind_too_many_retries_show_in_health()
    {
        _sim.Settings = new() { Events = new() { LanePostponedMax = 4 } };
        _sim.App("app")
            .Function(
                "work",
                f => f.OnMessage().Concurrency(1),
                _ =>
                    _isFixed
                        ? Task.CompletedTask
                        : throw new RetryLaterException(TimeSpan.FromMinutes(5))
            );
        RunUntilFixed(10, "too many others wait for a retry");
    }

    [Theory]
    [InlineData("concurrency")]
    [InlineData("limit")]
    [InlineData("pause")]
    [InlineData("retry")]
    public void A_limit_a_pause_or_a_retry_that_is_not_due_is_no_fault(string obstacle)
    {
        var hour = TimeSpan.FromHours(1);
        _sim.Settings = new()
        {
            Limits = _sim.Settings.Limits.Add("rare", new() { Rate = new(1, hour) }),
        };
        _sim.App("app")
            .Function(
                "work",
                f =>
                    (obstacle == "limit" ? f.Limit("rare") : f)
                        .OnMessage()
                        .Concurrency(1)
                        .Timeout(hour),
                _ =>
                    obstacle == "retry"
                        ? throw new RetryLaterException(hour)
                        : _sim.DelayAsync(obstacle == "concurrency" ? 600_000 : 0)
            );
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await node.Node.RuleStore.ChangeAsync(
                new("app", "work", null),
                rule => rule with { IsPaused = obstacle == "pause" },
                default
            );
            await SendAsync(node, 5);
            for (var seconds = 0; seconds < 300; seconds += 5)
            {
                await _sim.DelayAsync(5_000);
                Assert.Empty(node.Node.Health.Failing);
            }

            Assert.InRange(node.Node.Backlog.Of("app"), 4, 5);
        });
    }

    private static async Task SendAsync(SimNode node, int count)
    {
        for (var i = 0; i < count; i++)
        {
            await node.Store("app").EnqueueTextAsync("work", "");
        }
    }

    private void RunUntilFixed(int events, string reason) =>
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await SendAsync(node, events);
            await _sim.DelayAsync(90_000);

            var failing = Assert.Single(node.Node.Health.Failing);
            Assert.StartsWith("Running the events of app/work failed: ", failing.Text);
            Assert.Contains(reason, failing.Text);

            _isFixed = true;
            await node.DrainedAsync("app");
            await _sim.DelayAsync(6_000);
            Assert.Empty(node.Node.Health.Failing);
        });
}
