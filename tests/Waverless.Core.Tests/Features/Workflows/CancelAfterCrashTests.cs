using Waverless.Invocations;
using Waverless.Runtime.Managed;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Workflows;

public sealed class CancelAfterCrashTests
{
    private readonly Sim _sim = new();
    private readonly List<string> _log = [];

    [Fact]
    [ExpectsLog(LogId.StepsRefused)]
    public void A_step_that_a_crash_has_interrupted_is_finished_and_compensated()
    {
        var functions = new ManagedFunctions(
            [WorkflowFunction.Create("app/pay", PayAsync, null)],
            _ => 1
        );
        _sim.App("app")
            .Answers(
                "pay",
                f => f.Workflow(),
                async call =>
                {
                    var loaded = await _sim.LoadAsync(functions);
                    return await loaded.InvokeAsync(call.Invocation, call.Host, call.Cancellation);
                }
            );
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var id = await node.Node.Workflows.StartAsync("app/pay", "");
            await _sim.DelayAsync(100);

            // The next commit queues the cancellation.
            node.Engine.CrashAfter = (_, _) => true;
            _ = node.Node.Workflows.CancelAsync("app/pay", id).AsTask();
            await _sim.UntilAsync(() => node.IsDead);
            node = await _sim.BootAsync();

            Assert.Equal(
                WorkflowState.Cancelled,
                (await node.Node.Workflows.WaitAsync("app/pay", id))!.State
            );
            Assert.Equal(["charge", "charge", "refund"], _log);
        });
    }

    private async Task<InvocationResult> PayAsync(WorkflowContext flow, ReadOnlyMemory<byte> input)
    {
        Task Step(string name) =>
            flow.Step(
                name,
                async () =>
                {
                    _log.Add(name);
                    await _sim.DelayAsync(_log.Count == 1 ? 10_000 : 1);
                }
            );

        await Step("charge");
        flow.OnFailure(() => Step("refund"));
        await flow.Sleep(TimeSpan.FromDays(1));
        return InvocationResult.Completed();
    }
}
