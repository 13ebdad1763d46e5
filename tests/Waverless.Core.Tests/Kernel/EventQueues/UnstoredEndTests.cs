using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Events;

/// <summary>Events that run again because the store has refused their outcome.</summary>
public sealed class UnstoredEndTests
{
    private readonly Sim _sim = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [ExpectsLog(LogId.BookkeepingRefused, LogId.EventFailed)]
    public void A_refused_outcome_is_delayed_counted_and_reported(bool throws)
    {
        var (runs, isFull) = (0, true);
        _sim.App("app")
            .Function(
                "on",
                f => f.OnSet("in_{}").Writes("out_{}"),
                async call =>
                {
                    runs++;
                    if (throws && isFull)
                    {
                        throw new InvalidOperationException("The partner is down.");
                    }

                    await call.SetAsync("out_1", "x");
                }
            );

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var full = CommitResult.Rejected(CommitRejection.StorageFull, "the disk is full");
            var commits = 0;
            node.Engine.Fault = (_, _) => ++commits > 1 && isFull ? full : null;
            await node.Store("app").SetTextAsync("in_1", "x");
            await _sim.DelayAsync(100_000);

            // The delays double up to 30 s, from 1 s or from a random tenth of that.
            var refused = runs;
            Assert.InRange(refused, 8, 16);
            var failing = Assert.Single(node.Node.Health.Failing);
            Assert.StartsWith(
                "Running the events of app/on",
                failing.Text,
                StringComparison.Ordinal
            );
            Assert.Contains("the disk is full", failing.Text, StringComparison.Ordinal);

            isFull = false;
            await node.DrainedAsync("app");
            await _sim.DelayAsync(6_000);
            Assert.Equal(refused + 1, runs);
            Assert.Empty(node.Node.Health.Failing);
        });
    }
}
