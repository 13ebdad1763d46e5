using Waverless.Apps;
using Waverless.Runtime.Managed;
using Waverless.Serialization;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Workflows;

namespace Waverless.Timers;

/// <summary>A timer gets another stored name when its app gets partition keys.</summary>
public sealed class RenamedTimerTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private readonly Sim _sim = new();
    private int _runs;

    [Theory]
    [InlineData("poll", 1)]
    [InlineData("poll", 4)]
    [InlineData("flow", 1)]
    [InlineData("flow", 4)]
    [ExpectsLog(LogId.FunctionThrew, LogId.EventFailed)]
    public void A_renamed_timer_stays_busy_and_loses_its_event_when_deleted(
        string function,
        int count
    ) =>
        _sim.Run(async () =>
        {
            var node = await BootAsync(isKeyed: false, 1);
            var timer = new NamedTimer("t", function, FunctionTimer.Every(Hour / 8));
            await node.Node.Timers("app").SetAsync(timer.WithText("""{"name":"acme"}"""));
            await AdvanceAsync(Hour / 8);
            node.Crash();
            node = await BootAsync(isKeyed: true, count);
            await AdvanceAsync(TimeSpan.Zero);
            await _sim.UntilAsync(() => !node.Node.Layouts.Changes.Any());
            await AdvanceAsync(Hour / 4);
            Assert.Equal(1, _runs);

            await node.Node.Timers("app").ForKey("acme").DeleteAsync("t");
            await AdvanceAsync(2 * Hour);

            Assert.Equal(1, _runs);
        });

    private async Task AdvanceAsync(TimeSpan time)
    {
        _sim.Time.Advance(time);
        await _sim.DelayAsync(3_000);
    }

    private async Task<SimNode> BootAsync(bool isKeyed, int count)
    {
        FunctionRegistration[] functions =
        [
            FunctionRegistration.ForDelegate(
                "app/poll",
                (Shop shop) => ++_runs > 1 ? shop.Name : throw new IOException(),
                f =>
                    (isKeyed ? f.PartitionBy("name") : f)
                        .OnMessage()
                        .Retry(3, Hour, Hour, RetryJitter.None)
            ),
            WorkflowFunction.Create(
                "app/flow",
                async (WorkflowContext flow, Shop _) =>
                {
                    await flow.Step("count", () => Task.FromResult(++_runs));
                    await flow.Sleep(Hour);
                },
                WebJson.TypeOf<Shop>(),
                f => _ = isKeyed ? f.PartitionBy("name") : f
            ),
        ];
        var apps = new ManagedFunctions(functions, _ => 1)
        {
            Change = app => app with { Partitions = count },
        };
        return await _sim.BootAsync(apps);
    }

    public sealed record Shop(string Name);
}
