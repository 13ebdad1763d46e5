using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Flow;
using Waverless.Hosting;
using Waverless.Kv;

namespace Waverless.AspNetCore.Management;

/// <summary>The flow rules of a cluster without a shared database.</summary>
public sealed class ClusterRulesTests
{
    private readonly ConcurrentQueue<string> _ran = new();

    [Fact]
    public async Task All_nodes_apply_concurrent_changes_and_their_queues_are_merged()
    {
        await using var cluster = await WebCluster.StartAsync(3, AddDesk);
        await Task.WhenAll(
            Enumerable
                .Range(0, 12)
                .Select(i =>
                    FlowOf(cluster, (i % 3) + 1)
                        .ChangeLimitAsync(
                            "mail",
                            limit => limit with { Concurrency = limit.Concurrency + 1 }
                        )
                        .AsTask()
                )
        );
        await FlowOf(cluster, 2).PauseAsync(FlowTarget.ForApp("desk"));
        var keys = Enumerable.Range(10, 30).Select(key => $"{key}").ToList();
        foreach (var key in keys)
        {
            await SendAsync(cluster, key);
        }

        var flow = FlowOf(cluster, 1);
        await Eventually.HoldsAsync(async () =>
            await flow.ListQueuesAsync() is [{ Total.Waiting: 30 }]
        );
        await Eventually.HoldsAsync(async () =>
            await flow.ListLimitsAsync() is [{ Settings.Concurrency: 13 }]
        );
        var (listed, query) = (new List<string?>(), new WaitingQuery("desk/note") { Limit = 7 });
        do
        {
            var page = await flow.ListWaitingAsync(query);
            listed.AddRange(page.Events.Select(one => one.Key));
            query = query with { After = page.Next };
        } while (query.After is not null);

        Assert.Equal(keys, listed.Order());
        Assert.Empty(_ran);
        await FlowOf(cluster, 3).ResumeAsync(FlowTarget.ForApp("desk"));
        await Eventually.HoldsAsync(() => _ran.Count == 30);
    }

    [DeepRunFact]
    [ExpectsLog(LogId.MapRestored)]
    public async Task A_worker_reads_missed_rules_starts_with_its_copy_and_restores_lost_metadata()
    {
        await using var cluster = await WebCluster.StartAsync(
            2,
            AddDesk,
            (WebCluster.KeepsData, "yes")
        );
        await SendAsync(cluster, "first");
        await Eventually.HoldsAsync(() => !_ran.IsEmpty);
        await cluster.StopAsync(2);
        await FlowOf(cluster, 1).PauseAsync(FlowTarget.ForKey("held"));
        await cluster.RestartAsync(2);
        await Eventually.HoldsAsync(async () => await FlowOf(cluster, 2).ListRulesAsync() is [_]);
        await FlowOf(cluster, 2).SetWeightAsync(FlowTarget.ForKey("free"), 2);

        await cluster.StopAsync(1);
        await cluster.RestartAsync(2);
        await SendAsync(cluster, "held");
        await SendAsync(cluster, "free");
        await Eventually.HoldsAsync(() => _ran.Contains("free"));

        await cluster.RestartAsync(1, losesData: true);
        await Eventually.HoldsAsync(async () =>
            await FlowOf(cluster, 1).ListRulesAsync() is [_, _]
        );
        Assert.DoesNotContain("held", _ran);
    }

    private static IFlowControl FlowOf(WebCluster cluster, int node) =>
        cluster.ServicesOf(node).GetRequiredService<IFlowControl>();

    private static async Task SendAsync(WebCluster cluster, string key) =>
        await cluster
            .ServicesOf(2)
            .GetRequiredKeyedService<IKvStore>("desk")
            .EnqueueTextAsync("note", key);

    private void AddDesk(IWaverlessBuilder waverless) =>
        waverless
            .AddLimit("mail", limit => limit.Concurrency(1))
            .AddFunction(
                "desk/note",
                (string tenant) => _ran.Enqueue(tenant),
                f => f.OnMessage().PartitionBy("tenant")
            );
}
