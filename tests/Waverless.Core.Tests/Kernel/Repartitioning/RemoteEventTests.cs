using Waverless.Apps;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Simulation.Clusters;

namespace Waverless.Repartitioning;

/// <summary>Sends events to a node that cannot read the layout of their app.</summary>
[ExpectsLog(Faults.Peers | Faults.Store)]
public sealed class RemoteEventTests
{
    private readonly LayoutUpdate _update = new();
    private readonly List<int> _attempts = [];

    [Theory]
    [InlineData(CommitMode.Atomic)]
    [InlineData(CommitMode.Immediate)]
    public void A_new_node_runs_events_only_after_it_has_read_the_layout(CommitMode mode) =>
        Run(
            mode,
            async () =>
            {
                _update.CutOffRunner();
                await _update.AddRunnerAsync();
            }
        );

    [Theory]
    [InlineData(CommitMode.Atomic)]
    [InlineData(CommitMode.Immediate)]
    public void A_node_that_missed_a_repartitioning_runs_events_only_in_the_new_layout(
        CommitMode mode
    ) =>
        Run(
            mode,
            async () =>
            {
                await _update.AddRunnerAsync();
                await _update.Sim.UntilAsync(() =>
                    _update.AppOn(LayoutUpdate.Runner).LayoutGate.IsOpen
                );
                _update.CutOffRunner();
                await _update.FinishAsync();
            }
        );

    private void Run(CommitMode mode, Func<Task> addRunner)
    {
        var sim = _update.Sim;
        sim.Functions = _ => CreateApp(mode, _update.Partitions);
        sim.Run(async () =>
        {
            await _update.BeginAsync();
            await addRunner();
            var tenants = _update.FindReachableTenants();
            foreach (var tenant in tenants)
            {
                Assert.True(
                    (await _update.Other.SetAsync("shop", $"order_{tenant}", "new")).IsCommitted
                );
            }

            await sim.Loop.DelayAsync(10);
            sim.Network.Heal();
            await sim.UntilAsync(() => _update.Other.Node.Backlog.Of("shop") == 0);

            foreach (var tenant in tenants)
            {
                Assert.Equal(tenant, await _update.Other.GetAsync("shop", $"closed_{tenant}"));
            }

            Assert.Equal(tenants.Select(_ => 1), _attempts);
        });
    }

    private ManagedFunctions CreateApp(CommitMode mode, int partitions) =>
        new(
            [
                FunctionRegistration.ForDelegate(
                    "shop/close",
                    async (string tenant, FunctionContext context) =>
                    {
                        _attempts.Add(context.Call.Attempt);
                        await context.SetTextAsync($"closed_{tenant}", tenant);
                    },
                    f => f.OnSet("order_{tenant}").Writes("closed_{tenant}").PartitionBy("tenant")
                ),
            ],
            _ => 1
        )
        {
            Change = app =>
                app with
                {
                    Partitions = partitions,
                    Functions =
                    [
                        app.Functions[0] with
                        {
                            Commit = mode,
                            Affinity = new() { NodeIds = [LayoutUpdate.Runner] },
                        },
                    ],
                },
        };
}
