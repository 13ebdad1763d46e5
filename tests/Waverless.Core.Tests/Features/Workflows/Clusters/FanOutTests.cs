using Waverless.Invocations;
using Waverless.Kv.Logs;
using Waverless.Runtime.Managed;
using Waverless.Serialization;
using Waverless.Simulation.Clusters;
using Waverless.Simulation.Databases;

namespace Waverless.Workflows.Clusters;

/// <summary>A workflow that calls many functions at once.</summary>
public sealed class FanOutTests
{
    private const int Calls = 1_500;

    [DeepRunTheory]
    [InlineData(0)]
    [InlineData(20)]
    [InlineData(21)]
    [ExpectsLog(LogId.PartitionLost, LogId.BookkeepingRefused)]
    public void Replies_share_commits_and_each_reaches_its_own_call(int lostAppend)
    {
        var sim = new ClusterSim(nodes: 1, createDatabase: loop => new SimDatabase(loop));
        var echo = FunctionRegistration.ForContext(
            "app/echo",
            context =>
                new(InvocationResult.Completed(context.Payload.Bytes.First, WebJson.MediaType)),
            f => f.OnMessage()
        );
        var fan = WorkflowFunction.Create(
            "app/fan",
            async (WorkflowContext flow, int count) =>
            {
                var numbers = Enumerable.Range(0, count).ToList();
                Assert.Equal(
                    numbers,
                    await Task.WhenAll(numbers.Select(n => flow.Call<int>("echo", n)))
                );
            },
            WebJson.TypeOf<int>(),
            f => f.Sends("app/echo")
        );
        sim.Functions = _ => new ManagedFunctions([echo, fan], _ => 1);
        sim.Run(async () =>
        {
            var (node, appends) = (sim.Nodes[1], 0);
            sim.Database!.BeforeAppend = () =>
                Task.FromResult<LogOutcome?>(++appends == lostAppend ? LogOutcome.NotOwner : null);

            var id = await node.On(async () =>
                await node.Node.Workflows.StartAsync("app/fan", Calls)
            );
            await sim.Loop.DelayAsync(30);

            var ended = await node.On(async () =>
                await node.Node.Workflows.FindAsync("app/fan", id)
            );
            Assert.Equal(WorkflowState.Succeeded, ended!.State);
            Assert.Equal(0, node.Node.Backlog.Of("app"));
            Assert.InRange(appends, lostAppend, Calls / 5);
        });
    }
}
