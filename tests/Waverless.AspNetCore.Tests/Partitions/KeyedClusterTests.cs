using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.AspNetCore.Hosts;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Timers;

namespace Waverless.AspNetCore.Partitions;

public sealed class KeyedClusterTests
{
    [FullRunFact]
    public async Task Each_kind_of_work_reaches_the_entities_of_its_key()
    {
        // The third key is the encoding of the second.
        string[] tenants = ["acme", "a.b", "--a-2Eb", "Zoë"];
        const string Names =
            "host-job host-message host-timer host-workflow job message request then timer workflow";
        await using var cluster = await WebCluster.StartAsync(3, w => w.AddLedgerFunctions());
        var (client, services) = (cluster.Clients[1], cluster.ServicesOf(3));
        var store = services.GetRequiredKeyedService<IKvStore>("ledger");
        var timer = new NamedTimer(
            "host",
            "note",
            FunctionTimer.Once(DateTimeOffset.UtcNow)
        ).WithText("host-timer");
        const string Flows = "/_waverless/api/v1/workflows/ledger/flow";

        foreach (var (at, tenant) in tenants.Index())
        {
            using var open = new HttpRequestMessage(HttpMethod.Post, $"/ledger/{tenant}/open");
            open.Headers.Add("Prefer", "respond-async");
            (await client.SendAsync(open)).EnsureSuccessStatusCode();
            await store.CommitAsync(
                new KvBatch().Enqueue(
                    "note",
                    "host-message"u8,
                    new MessageOptions { PartitionKey = tenant }
                )
            );
            await services
                .GetRequiredService<IJobs>()
                .EnqueueTextAsync("ledger/note", "host-job", new() { PartitionKey = tenant });
            await services
                .GetRequiredKeyedService<ITimers>("ledger")
                .ForKey(tenant)
                .SetAsync(timer);
            using var input = new StringContent("\"host-workflow\"", null, "application/json");
            (
                await client.PostAsync($"{Flows}?id={at}&partitionKey={tenant}", input)
            ).EnsureSuccessStatusCode();
        }

        await Eventually.HoldsAsync(async () =>
            (await store.GetTextAsync("total"))?.Length == 10 * tenants.Length
        );
        foreach (var tenant in tenants)
        {
            Assert.Equal(Names, await client.GetStringAsync($"/ledger/{tenant}/names"));
        }

        Assert.Contains("\"partitionKey\":\"a.b\"", await client.GetStringAsync($"{Flows}/1"));
    }

    [Fact]
    public async Task A_function_without_data_runs_on_the_owner_of_its_key()
    {
        await using var cluster = await WebCluster.StartAsync(
            3,
            w =>
            {
                var host = $"{Guid.NewGuid()}";
                w.AddFunction(
                        "wait/plain",
                        () => host,
                        f => f.Get("plain/{key}").PartitionBy("key")
                    )
                    .AddFunction(
                        "wait/owner",
                        () => host,
                        f => f.Get("owner/{key}").PartitionBy("key").Reads("k_{key}")
                    );
            }
        );
        var owners = new HashSet<string>();

        for (var key = 0; key < 20; key++)
        {
            var owner = await cluster.Clients[1].GetStringAsync($"/wait/owner/{key}");
            Assert.Equal(owner, await cluster.Clients[1].GetStringAsync($"/wait/plain/{key}"));
            owners.Add(owner);
        }

        Assert.True(owners.Count > 1);
    }
}
