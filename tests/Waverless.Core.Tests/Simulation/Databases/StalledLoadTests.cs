using Waverless.Cluster;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Simulation.Clusters;

namespace Waverless.Simulation.Databases;

/// <summary>A partition that cannot be loaded delays neither the node nor its other apps.</summary>
[ExpectsLog(LogId.PartitionLoadFailed)]
public sealed class StalledLoadTests
{
    private static readonly string[] Apps =
    [
        "bank",
        "ledger",
        "mail",
        "shop",
        "stock",
        "users",
        "web",
    ];

    private readonly ClusterSim _sim = new(nodes: 1, createDatabase: loop => new SimDatabase(loop));

    private SimDatabase Database => _sim.Database!;

    [FullRunTheory]
    [InlineData(1)]
    [InlineData(5)]
    public void Loads_that_ignore_their_cancellation_are_reported_and_retried(int stalled) =>
        RunAfterRestart(async () =>
        {
            var never = new TaskCompletionSource();
            var reads = new List<(ILogReader Reader, CancellationToken Token)>();
            Database.BeforeRead = (partition, reader, ct) =>
            {
                if (!Apps.AsSpan(..stalled).Contains(partition.App))
                {
                    return Task.CompletedTask;
                }

                reads.Add((reader, ct));
                return never.Task;
            };

            var node = await _sim.BootAsync(1);
            await _sim.Loop.DelayAsync(5);

            await AssertServedAsync(node, Apps[stalled..]);
            await Assert.ThrowsAsync<StorageException>(async () =>
                await node.Node.Store("bank").GetTextAsync("k")
            );
            await _sim.Loop.DelayAsync(10);
            var failing = node.Node.Health.Failing;
            Assert.Equal(Apps[..stalled], failing.Select(work => ((PartitionId)work.Subject).App));
            Assert.All(failing, work => Assert.Contains("The database sent no data", work.Text));
            Assert.True(reads[0].Token.IsCancellationRequested);
            Assert.Throws<ObjectDisposedException>(() => reads[0].Reader.AddRecord([1], [1]));

            Database.BeforeRead = null;
            await _sim.Loop.DelayAsync(130);
            await AssertServedAsync(node, Apps);
            Assert.Empty(node.Node.Health.Failing);
        });

    [Fact]
    public void A_node_starts_without_a_partition_whose_load_keeps_failing() =>
        RunAfterRestart(async () =>
        {
            var reads = new List<string>();
            Database.BeforeRead = (partition, _, _) =>
            {
                reads.Add(partition.App);
                return partition.App == "bank"
                    ? throw new StorageException(StorageError.Unavailable, "statement timeout")
                    : Task.CompletedTask;
            };
            var before = _sim.Loop.Clock.Elapsed;

            var node = await _sim.BootAsync(1);

            Assert.InRange((_sim.Loop.Clock.Elapsed - before).TotalSeconds, 0, 15);
            await AssertServedAsync(node, Apps[1..]);
            Assert.Equal(ClusterWork.Load, Assert.Single(node.Node.Health.Failing).Kind);
            Assert.Single(reads, "shop");

            Database.BeforeRead = null;
            await AssertServedAsync(node, ["bank"]);
            await _sim.Loop.DelayAsync(1);
            Assert.Empty(node.Node.Health.Failing);
        });

    [Fact]
    public void A_node_is_ready_after_its_last_load_and_before_the_next_renewal() =>
        RunAfterRestart(async () =>
        {
            Database.BeforeRead = (_, _, ct) =>
                Task.Delay(TimeSpan.FromMilliseconds(50), _sim.Loop.Clock, ct);
            var before = _sim.Loop.Clock.Elapsed;

            var node = await _sim.BootAsync(1);

            Assert.InRange((_sim.Loop.Clock.Elapsed - before).TotalSeconds, 0.1, 0.9);
            await AssertServedAsync(node, Apps);
        });

    [Fact]
    public void A_slow_load_that_makes_progress_is_not_cancelled() =>
        RunAfterRestart(async () =>
        {
            var reads = 0;
            var oldest = Database
                .Tables.Partitions.Values.First(one => one.Partition.App == "bank")
                .Entries.First()
                .Value;
            Database.BeforeRead = async (partition, reader, _) =>
            {
                reads += partition.App == "bank" ? 1 : 0;
                for (var i = 0; i < 10 && partition.App == "bank"; i++)
                {
                    await _sim.Loop.DelayAsync(LoadTimeouts.FirstTimeout * 0.9);
                    reader.AddEntry(oldest);
                }
            };

            var node = await _sim.BootAsync(1);
            await _sim.Loop.DelayAsync(LoadTimeouts.FirstTimeout * 10);

            await AssertServedAsync(node, Apps);
            Assert.Equal(1, reads);
        });

    [Fact]
    public void A_partition_whose_first_row_takes_longer_than_the_timeout_is_loaded_later() =>
        RunAfterRestart(async () =>
        {
            Database.BeforeRead = (partition, _, ct) =>
                partition.App == "bank"
                    ? Task.Delay(LoadTimeouts.FirstTimeout * 3, _sim.Loop.Clock, ct)
                    : Task.CompletedTask;

            var node = await _sim.BootAsync(1);
            await _sim.Loop.DelayAsync(LoadTimeouts.FirstTimeout * 7);

            await AssertServedAsync(node, Apps);
        });

    [Fact]
    public void A_stalled_listing_of_partitions_is_retried() =>
        RunAfterRestart(async () =>
        {
            var finds = 0;
            Database.BeforeFind = () =>
                finds++ == 0 ? new TaskCompletionSource().Task : Task.CompletedTask;

            var node = await _sim.BootAsync(1);

            await AssertServedAsync(node, Apps);
            Assert.Empty(node.Node.Health.Failing);
        });

    private static async Task AssertServedAsync(ClusterSimNode node, string[] apps)
    {
        foreach (var app in apps)
        {
            Assert.Equal(app, await node.Node.Store(app).GetTextAsync("k"));
        }
    }

    private void RunAfterRestart(Func<Task> story)
    {
        Array.ForEach(
            Apps,
            app => _sim.App(app).Function("idle", f => f.Post(), _ => Task.CompletedTask)
        );
        _sim.Run(async () =>
        {
            foreach (var app in Apps)
            {
                await _sim.Nodes[1].Node.Store(app).SetTextAsync("k", app);
            }

            await _sim.StopAsync(1);
            await story();
        });
    }
}
