using Waverless.Diagnostics;
using Waverless.History;
using Waverless.Invocations;
using Waverless.Scheduling;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Cluster.Spreading;

public sealed class PlacementRecordTests
{
    [Fact]
    public void The_history_has_the_reason_for_a_node_and_the_bytes_that_were_fetched()
    {
        var sim = new ClusterSim(nodes: 2) { CreateHistory = () => new ListedHistory() };
        var owner = sim.OwnerOf("shop");
        var other = 3 - owner;
        static async Task ReadAsync(ScriptCall call)
        {
            await call.GetAsync("model");
            await call.ScanAsync("row_");
        }

        sim.App("shop")
            .Function("near", f => f.Reads("model").Reads("row_{}"), ReadAsync)
            .Function("far", f => f.Reads("model").Reads("row_{}"), ReadAsync)
            .Function("told", f => f.Reads("job").OnSet("job"), call => call.GetAsync("job"))
            .Function("free", null, _ => Task.CompletedTask)
            .Function("pinned", null, _ => Task.CompletedTask)
            .On("far", new() { NodeIds = [(int)other] })
            .On("told", new() { NodeIds = [(int)other] })
            .On("pinned", new() { NodeIds = [(int)owner] });
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            var node = sim.Nodes[other];
            await node.SetAsync("shop", "model", new string('m', 8192 - 32));
            await node.SetAsync("shop", "row_1", new string('r', 27));
            foreach (var function in (string[])["near", "far", "far", "pinned"])
            {
                Assert.True((await node.CallAsync($"shop/{function}")).IsCompleted);
            }

            Assert.True((await sim.Nodes[owner].CallAsync("shop/free")).IsCompleted);
            await node.SetAsync("shop", "job", "12345");
            await sim.DrainedAsync();

            Assert.Equal(
                [
                    ("far", PlacementReason.Affinity, 32),
                    ("far", PlacementReason.Affinity, 8192),
                    ("free", PlacementReason.Receiver, 0),
                    ("near", PlacementReason.Owner, 0),
                    ("pinned", PlacementReason.Scheduler, 0),
                    ("told", PlacementReason.Affinity, 5L),
                ],
                (await EntriesAsync(sim))
                    .Select(one => (one.Function.Function, one.Placement, one.FetchedBytes))
                    .Order()
            );
        });
    }

    [Fact]
    public void An_event_that_an_idle_worker_has_taken_shows_the_backlog_as_its_reason()
    {
        var sim = new ClusterSim(nodes: 2)
        {
            CreateHistory = () => new ListedHistory(),
            HasProcessors = true,
        };
        sim.Scheduler = new AdaptiveScheduler(new(1), sim.Loop.Clock, AdaptiveSettings.Default);
        sim.App("shop")
            .Function("map", f => f.OnSet("order_{}"), call => SimProcessor.ComputeAsync(call, 1));
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            await CountedOrders.OrderAsync(sim, 10);
            await sim.DrainedAsync();

            var owner = sim.OwnerOf("shop");
            Assert.Equal(
                [(PlacementReason.Owner, owner), (PlacementReason.Backlog, 3 - owner)],
                (await EntriesAsync(sim))
                    .Select(one => (one.Placement, one.Id.Node))
                    .Distinct()
                    .Order()
            );
        });
    }

    [Fact]
    public void The_span_of_a_run_has_the_reason_for_its_node_and_the_bytes_that_were_fetched()
    {
        var sim = new ClusterSim(nodes: 2);
        var other = 3 - sim.OwnerOf("shop");
        sim.App("shop")
            .Function("far", f => f.Reads("model"), call => call.GetAsync("model"))
            .On("far", new() { NodeIds = [(int)other] });
        using var spans = new Spans();
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            var node = sim.Nodes[other];
            await node.SetAsync("shop", "model", "12345");
            await node.On(async () =>
                await node.Node.Invoker.InvokeAsync(
                    new InvocationRequest("shop/far") { Trace = spans.Root }
                )
            );
        });

        Assert.Equal("affinity", spans["shop/far"].GetTagItem("waverless.placement"));
        Assert.Equal(5L, spans["shop/far"].GetTagItem("waverless.fetched.bytes"));
    }

    [Fact]
    public void A_record_keeps_its_length_and_stores_the_fetched_bytes_to_within_one_part_in_256()
    {
        var plain = new HistoryEntry
        {
            Id = new(1, 2, 3),
            Function = new("shop", "map"),
            Partition = 255,
        };
        var length = HistoryCodec.Encode(plain).Length;
        for (var bytes = 0L; bytes < 500L << 30; bytes += 1 + (bytes / 7))
        {
            var record = HistoryCodec.Encode(
                plain with
                {
                    Placement = PlacementReason.Failover,
                    FetchedBytes = bytes,
                }
            );
            var read = HistoryCodec.Decode(record)!;

            Assert.Equal(length, record.Length);
            Assert.Equal((PlacementReason.Failover, 255), (read.Placement, read.Partition));
            Assert.InRange(read.FetchedBytes, bytes - (bytes / 256), bytes);
        }
    }

    private static async Task<List<HistoryEntry>> EntriesAsync(ClusterSim sim)
    {
        await sim.Loop.DelayAsync(1);
        var entries = new List<HistoryEntry>();
        foreach (var node in sim.Nodes.Values)
        {
            var page = await node.On(async () =>
                await node.Node.History!.ListAsync(new HistoryFilter())
            );
            entries.AddRange(page.Entries);
        }

        return entries;
    }
}
