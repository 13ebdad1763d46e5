using Microsoft.Extensions.DependencyInjection;
using Waverless.Runtime.Managed;
using Waverless.Serialization;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Workflows;

namespace Waverless.Lifecycles;

#pragma warning disable WVL034 // The test shows the code that the analyzer reports.

public sealed class EarlierRunTests
{
    private readonly Sim _sim = new();
    private readonly List<string> _log = [];

    [Fact]
    public void A_run_that_began_without_strict_cancellation_keeps_only_the_calls_of_its_cleanup() =>
        _sim.Run(async () =>
        {
            var node = await BootAsync(isStrict: false);
            await PauseAsync(true);
            var id = await node.Node.Workflows.StartAsync("shop/campaign", "");
            await _sim.DelayAsync(5_000);
            node.Crash();
            node = await BootAsync(isStrict: true);

            await node.Node.Workflows.CancelAsync("shop/campaign", id);
            await _sim.DelayAsync(5_000);
            await PauseAsync(false);

            Assert.True((await node.Node.Workflows.WaitAsync("shop/campaign", id))!.WasStopped);
            Assert.Equal(["free", "free", "free"], _log);

            async Task PauseAsync(bool isPaused) =>
                await node.Node.RuleStore.ChangeAsync(
                    new("shop", "send", null),
                    rule => rule with { IsPaused = isPaused },
                    default
                );
        });

    private static async Task SendAsync(WorkflowContext flow, int number)
    {
        try
        {
            await (number == 1 ? Task.CompletedTask : flow.Call("send", "mail"));
        }
        finally
        {
            await flow.Call("send", "free");
        }
    }

    private async Task<SimNode> BootAsync(bool isStrict)
    {
        _sim.Level = new(isStrict ? "1.2" : "");
        Func<WorkflowContext, string, Task> code = (flow, _) =>
            Task.WhenAll(Enumerable.Range(0, 3).Select(number => SendAsync(flow, number)));
        FunctionRegistration[] functions =
        [
            WorkflowFunction.Create("shop/campaign", code, WebJson.TypeOf<string>(), _ => { }),
            FunctionRegistration.ForDelegate(
                "shop/send",
                (string text) => _log.Add(text),
                f => f.OnMessage()
            ),
        ];
        return await _sim.BootAsync(new ManagedFunctions(functions, _ => 1));
    }
}
