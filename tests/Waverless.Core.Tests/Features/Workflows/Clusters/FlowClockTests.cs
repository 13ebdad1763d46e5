using Waverless.Serialization;
using Waverless.Simulation.Clusters;

namespace Waverless.Workflows.Clusters;

/// <summary>A wrong clock does not make the pauses and timeouts of a workflow longer.</summary>
public sealed class FlowClockTests
{
    private const string Function = "app/flow";
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(20);

    private readonly ClusterSim _sim = new(nodes: 1);
    private TimeSpan _skew;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [ExpectsLog(LogId.ClockSetBack)]
    public void A_clock_that_is_set_back_does_not_extend_a_wait(bool isTimeout) =>
        Run(
            flow => isTimeout ? flow.WaitForEvent("never", Pause) : flow.Sleep(Pause),
            async workflows =>
            {
                await workflows.StartAsync(Function, 0, new WorkflowOptions { Id = "1" });
                await _sim.Loop.DelayAsync(2);
                _skew = TimeSpan.FromHours(-1);
                await ExpectEndAfterAsync(workflows, Pause - TimeSpan.FromSeconds(2));
            }
        );

    [Fact]
    [ExpectsLog(LogId.ClockSetBack)]
    public void A_clock_that_was_ahead_does_not_extend_later_pauses() =>
        Run(
            async flow =>
            {
                await flow.WaitForEvent("go");
                await flow.Sleep(Pause);
            },
            async workflows =>
            {
                _skew = TimeSpan.FromDays(1);
                await workflows.StartAsync(Function, 0, new WorkflowOptions { Id = "1" });
                await _sim.Loop.DelayAsync(2);
                _skew = TimeSpan.Zero;
                await _sim.Loop.DelayAsync(2);
                Assert.True(await workflows.RaiseEventAsync(Function, "1", "go"));
                await ExpectEndAfterAsync(workflows, Pause);
            }
        );

    private async Task ExpectEndAfterAsync(IWorkflows workflows, TimeSpan time)
    {
        var margin = TimeSpan.FromSeconds(3);
        await _sim.Loop.DelayAsync(time - margin);
        Assert.Equal(WorkflowState.Running, (await workflows.FindAsync(Function, "1"))!.State);
        await _sim.Loop.DelayAsync(2 * margin);
        Assert.Equal(WorkflowState.Succeeded, (await workflows.FindAsync(Function, "1"))!.State);
    }

    private void Run(Func<WorkflowContext, Task> code, Func<IWorkflows, Task> test)
    {
        var function = WorkflowFunction.Create(
            Function,
            (WorkflowContext flow, int _) => code(flow),
            WebJson.TypeOf<int>(),
            configure: null
        );
        _sim.SkewOf = _ => _skew;
        _sim.Functions = _ => new ManagedFunctions([function], _ => 1);
        _sim.Run(() => _sim.Nodes[1].Scheduler.Start(() => test(_sim.Nodes[1].Node.Workflows)));
    }
}
