using Waverless.Apps;
using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Events;

/// <summary>Functions that run when another function has failed permanently.</summary>
public sealed class FailureHandlerTests
{
    private readonly Sim _sim = new();
    private readonly List<FailedEvent> _told = [];
    private bool _isBroken;

    [Theory]
    [InlineData(PoisonPolicy.DeadLetter)]
    [InlineData(PoisonPolicy.Park)]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter, LogId.EventParked)]
    public void A_handler_gets_the_failed_event(PoisonPolicy policy)
    {
        AddApps(policy);

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await node.Store("app").SetTextAsync("bad_1", "value");
            await _sim.UntilAsync(() => _told.Count == 2);

            var failed = _told[0];
            Assert.Equal("app/fail", $"{failed.Function}");
            Assert.Equal("bad_1", $"{failed.Key}");
            Assert.Equal((2, ErrorClass.Failed), (failed.Attempts, failed.Error));
            Assert.Equal(2, failed.Errors.Count);
            Assert.Contains("it is bad", failed.Reason, StringComparison.Ordinal);
            var letter = await node.Node.DeadLetters.FindAsync(failed.DeadLetter);
            Assert.Equal(policy == PoisonPolicy.Park, letter!.IsParked);
        });
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    public void The_dead_letter_and_the_handler_message_are_committed_atomically(bool after)
    {
        AddApps(PoisonPolicy.DeadLetter);

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            node.Engine.CrashAfter = after ? Buries : null;
            node.Engine.CrashBefore = after ? null : Buries;
            await node.Store("app").SetTextAsync("bad_1", "value");
            await _sim.UntilAsync(() => node.IsDead);

            node = await _sim.BootAsync();
            await _sim.UntilAsync(() => _told.Count >= 2);
            await node.DrainedAsync("app", "other");

            Assert.Equal(2, _told.Count);
            Assert.Single(await node.DeadAsync("app", "fail"));
        });

        static bool Buries(PartitionId partition, Commit commit)
        {
            var reader = commit.Read();
            while (reader.TryRead(out var operation))
            {
                if (operation.Tag == CommitTag.Bury)
                {
                    return true;
                }
            }

            return false;
        }
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    public void A_failing_failure_handler_triggers_no_further_handler()
    {
        _isBroken = true;
        AddApps(PoisonPolicy.DeadLetter);

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await node.Store("app").SetTextAsync("bad_1", "value");
            await _sim.DelayAsync(1_000);
            await node.DrainedAsync("app", "other");

            Assert.Single(await node.DeadAsync("app", "fail"));
            Assert.Single(await node.DeadAsync("app", "all"));
            Assert.Single(await node.DeadAsync("other", "foreign"));
            Assert.Equal(2, _told.Count);
        });
    }

    private void AddApps(PoisonPolicy policy)
    {
        _sim.App("app")
            .Function(
                "fail",
                f =>
                    f.OnSet("bad_{}")
                        .OnPoison(policy)
                        .Retry(attempts: 2, first: TimeSpan.FromMilliseconds(10)),
                _ => throw new InvalidOperationException("it is bad")
            )
            .Function("all", f => f.OnDeadLetter().Retry(attempts: 1), TellAsync)
            .Function("none", f => f.OnDeadLetter("all"), TellAsync);
        _sim.App("other")
            .Function("own", f => f.OnDeadLetter(), TellAsync)
            .Function("foreign", f => f.OnDeadLetter("app/fail").Retry(attempts: 1), TellAsync);
    }

    private Task TellAsync(ScriptCall call)
    {
        _told.Add(FailedEvent.Parse(System.Text.Encoding.UTF8.GetBytes(call.Text)));
        return _isBroken ? throw new InvalidOperationException("broken too") : Task.CompletedTask;
    }
}
