using Waverless.Apps;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Simulation.Clusters;

namespace Waverless.Repartitioning;

/// <summary>Uses shared keys on a new node that declares more partitions than their app has.</summary>
[ExpectsLog(Faults.Peers | Faults.Store)]
public sealed class SharedLayoutTests
{
    private readonly LayoutUpdate _update = new();
    private readonly HashSet<string> _locked = [];

    /// <summary>An app whose own layout is stored on the other node.</summary>
    private string Guest =>
        field ??= Enumerable
            .Range(0, 100)
            .Select(n => $"guest{n}")
            .First(app => _update.Sim.OwnerOf(app) != _update.Leader);

    [Theory]
    [InlineData("get")]
    [InlineData("many")]
    [InlineData("scan")]
    [InlineData("blob")]
    [InlineData("set")]
    [InlineData("lock")]
    public void A_function_uses_a_shared_key_only_in_the_stored_layout(string operation)
    {
        var sim = _update.Sim;
        sim.Functions = _ => CreateApps(operation, _update.Partitions);
        sim.Run(async () =>
        {
            await _update.BeginAsync();
            _update.CutOffRunner();
            var (owner, runner) = (_update.Other, await _update.AddRunnerAsync());
            var keys = _update.FindReachableTenants().ConvertAll(tenant => $"item_{tenant}_1");
            List<IAsyncDisposable> locks = [];
            foreach (var key in keys)
            {
                Assert.True((await owner.SetAsync("shop", key, "old")).IsCommitted);
                locks.Add(await owner.On(async () => await owner.Store("shop").LockAsync(key)));
            }

            var calls = Task.WhenAll(keys.Select(key => runner.CallAsync($"{Guest}/use", key)));
            await sim.Loop.DelayAsync(5);
            sim.Network.Heal();
            await sim.Loop.DelayAsync(5);
            Assert.Empty(_locked);
            foreach (var held in locks)
            {
                await owner.Scheduler.Start(async () => await held.DisposeAsync());
            }

            Assert.All(await calls, result => Assert.Null(result.Error));
            foreach (var key in keys)
            {
                Assert.Equal(operation == "set" ? "new" : "old", await owner.GetAsync("shop", key));
            }
        });
    }

    private async Task UseAsync(FunctionContext context, string operation, string key)
    {
        switch (operation)
        {
            case "get":
                Assert.Equal("old", await context.GetTextAsync(key));
                break;
            case "many":
                Assert.NotNull(Assert.Single(await context.GetManyAsync([key])));
                break;
            case "scan":
                Assert.Single((await context.ScanAsync(KvRange.Prefix(key))).Entries);
                break;
            case "blob":
                Assert.NotNull(await context.OpenBlobReadAsync(key));
                break;
            case "set":
                await context.SetTextAsync(key, "new");
                break;
            default:
                await context.LockAsync(key);
                _locked.Add(key);
                break;
        }
    }

    private ManagedFunctions CreateApps(string operation, int partitions) =>
        new(
            [
                FunctionRegistration.ForDelegate(
                    "shop/save",
                    (string tenant) => tenant,
                    f => f.Rpc().Writes("item_{tenant}_{}").PartitionBy("tenant")
                ),
                FunctionRegistration.ForDelegate(
                    $"{Guest}/use",
                    (string key, FunctionContext context) =>
                        UseAsync(context, operation, $"@shop/{key}"),
                    f =>
                        f.Rpc()
                            .Reads("@shop/item_{}_{}")
                            .Writes("@shop/item_{}_{}")
                            .Commit(CommitMode.Immediate)
                ),
            ],
            _ => 1
        )
        {
            Change = app =>
                app.Name == "shop"
                    ? app with
                    {
                        Partitions = partitions,
                        Shares =
                        [
                            new(
                                Guest,
                                KeyPattern.Parse("item_{}_{}"),
                                KeyOperations.Get | KeyOperations.Set
                            ),
                        ],
                    }
                    : app with
                    {
                        Functions =
                        [
                            app.Functions[0] with
                            {
                                Affinity = new() { NodeIds = [LayoutUpdate.Runner] },
                            },
                        ],
                    },
        };
}
