using Microsoft.Extensions.DependencyInjection;
using Waverless.Cluster;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Runtime;

namespace Waverless.Storage.Postgres.Updates;

[ExpectsLog(Faults.Peers)]
public sealed class BalancingTests
{
    private static readonly string[] Apps =
    [
        .. Enumerable
            .Range(0, 24)
            .Select(i => $"shop{i}")
            .DistinctBy(app => Shards.Of(new(app, 0))),
    ];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [DeepRunFact]
    public async Task Partitions_whose_functions_wait_move_to_an_idle_host_and_fail_no_call()
    {
        var database = SharedServer.NewSchema();
        await using var first = await StartAsync(database);
        await using var second = await StartAsync(database);
        await Eventually.HoldsAsync(() => Apps.Count(second.Serves) >= 4);
        var busy = Apps.Where(second.Serves).Take(4).ToList();

        var moved = Eventually.HoldsAsync(() => busy.Count(first.Serves) == 2);
        await Task.WhenAll(busy.Select(CallAsync).Append(moved));

        Assert.All(
            busy.Where(first.Serves),
            app =>
                Assert.Contains(
                    $"({app}#0) moves from node {second.Node.Id} to node {first.Node.Id} because of load",
                    string.Concat(first.Log)
                )
        );

        async Task CallAsync(string app)
        {
            var calls = 0;
            for (; !moved.IsCompleted; calls++)
            {
                await first.CompleteAsync($"{app}/add");
            }

            Assert.Equal($"{calls}", await first.Store(app).GetTextAsync("n", Ct));
        }
    }

    [DeepRunFact]
    public async Task A_host_with_balancing_turned_off_publishes_no_load()
    {
        await using var host = await PostgresHost.StartAsync(
            SharedServer.NewSchema(),
            waverless =>
                waverless.Services.Configure<PostgresOptions>(options =>
                    options.BalanceLoad = false
                )
        );

        Assert.Null(host.Node.Cluster!.Apps!.Roster!.Self.Host!.Load);
    }

    private static Task<PostgresHost> StartAsync(string database) =>
        PostgresHost.StartAsync(
            database,
            waverless =>
                Array.ForEach(
                    Apps,
                    app =>
                        waverless.AddFunction(
                            $"{app}/add",
                            AddAsync,
                            f => f.Post().Reads("n").Writes("n")
                        )
                )
        );

    private static async Task AddAsync(FunctionContext context)
    {
        await Task.Delay(200, CancellationToken.None);
        var count = int.Parse(await context.GetTextAsync("n") ?? "0", null);
        await context.SetTextAsync("n", $"{count + 1}");
    }
}
