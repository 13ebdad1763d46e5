using Waverless.Apps;
using Waverless.Kv;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Simulation.Databases;

namespace Waverless.Tenancy;

public sealed class TenantStorageTests
{
    [Theory]
    [InlineData("~tenant/{}/{*}", 0, "~tenant/T/N", 4)]
    [InlineData("note_{}s_{}", 0, "note_Ts_N", 4)]
    [InlineData("note_{}_{}", 1, "note_N_T", 7)]
    public void The_directory_skips_the_keys_of_a_found_tenant(
        string pattern,
        int placeholder,
        string key,
        int scans
    )
    {
        var sim = new Sim();
        sim.Run(async () =>
        {
            var (engine, commit, home) = (
                (await sim.BootAsync()).Engine,
                new Commit(),
                new PartitionId("app", 0)
            );
            string[] tenants = ["a", "a-b", "as"];
            foreach (
                var name in from tenant in tenants
                from i in Enumerable.Range(0, 300)
                select key.Replace("T", tenant).Replace("N", $"{i}")
            )
            {
                commit.Put(((KvKey)name).Span, default);
            }

            commit.Put("note_x"u8, default);
            await engine.CommitAsync(home, commit, default);
            var before = engine.Scans;

            Assert.Equal(
                tenants,
                await TenantDirectory.ListAsync(
                    [new(KeyPattern.Parse(pattern), placeholder)],
                    range => engine.ScanAsync(home, range, default, default)
                )
            );
            Assert.InRange(engine.Scans - before, 1, scans);
        });
    }

    [DeepRunFact]
    [ExpectsLog(Faults.Database | Faults.Peers)]
    public void The_counts_equal_the_stored_data_after_random_writes_restarts_and_repartitionings()
    {
        var (settings, random) = (new TenantSettings(), new Random(1));
        var sim = new ClusterSim(1, 2, loop => new SimDatabase(loop))
        {
            Tenants = new TenantContexts(settings),
        };
        var app = sim.App("app");
        app.Partitions = 2;
        app.Function("f", f => f.Rpc().Writes("note_{}_{}"), _ => Task.CompletedTask);
        string[] tenants = ["a", "ab", "b", "c", "d"];
        var (round, isMoving) = (0, false);
        sim.Run(async () =>
        {
            await sim.Loop.DelayAsync(20);
            foreach (var partitions in (int[])[2, 2, 5, 5, 1, 1])
            {
                (round, isMoving) = (round + 1, partitions != app.Partitions);
                if (isMoving)
                {
                    app.Partitions = partitions;
                    foreach (var id in (uint[])[1, 2])
                    {
                        await sim.LeaveAsync(id);
                        await sim.BootAsync(id);
                    }
                }

                await OnNodeAsync(WriteAsync);
                await sim.Loop.DelayAsync(60);
                Assert.Equal(
                    partitions,
                    sim.Nodes[1].Node.Catalog.Current.Apps["app"].Partitions.Count
                );
                await OnNodeAsync(CompareAsync);
            }
        });

        Task OnNodeAsync(Func<Task> work) =>
            sim.Nodes[1]
                .On(async () =>
                {
                    await work();
                    return true;
                });

        async Task WriteAsync()
        {
            var store = sim.Nodes[1].Node.Store("app");
            for (var i = 0; i < 60; i++)
            {
                var tenant = tenants[random.Next(tenants.Length)];
                using var scope = TenantScope.BeginAcross();
                KvKey key =
                    (random.Next(2) == 0 ? $"~tenant/{tenant}/" : $"note_{tenant}_")
                    + random.Next(4);
                var value = new byte[random.Next(100)];
                _ = random.Next(4) switch
                {
                    0 => await store.CommitAsync(new KvBatch().Delete(key)),
                    1 => await store.CommitAsync(new KvBatch().Set(key, "x"u8).Set(key, value)),
                    2 => await store.CommitAsync(
                        new KvBatch().Set(key, value, TimeSpan.FromSeconds(5))
                    ),
                    // A moved blob has a lease, which delays its deletion. Only other blobs are replaced.
                    _ => await store.SetBlobAsync(
                        $"{key}-{round}-{(isMoving ? i : 0)}",
                        new MemoryStream(value),
                        i % 2 == 0 ? null : "a/b"
                    ),
                };
            }
        }

        // A rejection states the count.
        async Task CompareAsync()
        {
            using var scope = TenantScope.BeginAcross();
            var node = sim.Nodes[1].Node;
            foreach (var tenant in tenants)
            {
                var used = Assert.Single(await node.Tenants.GetUsageAsync(tenant));
                var key = $"~tenant/{tenant}/new";
                settings.Quota = new() { Bytes = 0 };
                Assert.Contains(
                    $"'{tenant}' would have {used.Bytes + key.Length} bytes",
                    await ProbeAsync()
                );
                settings.Quota = new() { Keys = 0 };
                Assert.Contains($"'{tenant}' would have {used.Keys + 1} keys", await ProbeAsync());

                async Task<string?> ProbeAsync() =>
                    (await node.Store("app").CommitAsync(new KvBatch().Set(key, []))).Reason;
            }

            settings.Quota = new();
        }
    }
}
