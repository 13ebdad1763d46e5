using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.AspNetCore.Hosts;
using Waverless.Workflows;

namespace Waverless.AspNetCore.Management;

/// <summary>Counts and timers through the owner of a partition, and through another node.</summary>
public sealed class ClusterListTests
{
    private const string Api = "/_waverless/api/v1/";

    [Fact]
    public async Task Every_node_counts_each_workflow_once_and_can_run_a_timer()
    {
        using var runs = new SemaphoreSlim(0);
        await using var cluster = await WebCluster.StartAsync(
            2,
            w =>
                w.AddWorkflow(
                        "shop/nap",
                        (WorkflowContext flow, string _) => flow.Sleep(TimeSpan.FromDays(1))
                    )
                    .AddFunction(
                        "shop/report",
                        () => runs.Release(),
                        f => f.Timer(FunctionTimer.Every(TimeSpan.FromDays(300)))
                    )
        );

        foreach (var client in cluster.Clients)
        {
            using var started = await client.PostAsJsonAsync(Api + "workflows/shop/nap", "x");
            Assert.Equal(HttpStatusCode.OK, started.StatusCode);
        }

        foreach (var client in cluster.Clients)
        {
            var counts = await client.GetFromJsonAsync<JsonElement>(Api + "counts/workflows");
            Assert.Equal(2, counts.GetProperty("states").GetProperty("running").GetInt32());

            // The owner stores a declared timer in the background.
            await Eventually.HoldsAsync(async () =>
                (await client.GetStringAsync(Api + "timers")).Contains("shop/report")
            );

            using var run = await client.PostAsync(Api + "timers/shop/report/run", null);
            Assert.Equal(HttpStatusCode.OK, run.StatusCode);
            await runs.WaitAsync();
        }
    }
}
