using Waverless.Kv;
using Waverless.Simulation.Clusters;

namespace Waverless.Simulation.Databases;

/// <summary>A long log is copied to the checkpoint in portions, without new commits.</summary>
[ExpectsLog(LogId.CheckpointFailed)]
public sealed class CheckpointCatchUpTests
{
    private const int Keys = 600;

    /// <summary>A portion has 20 log entries, and each entry has a few records.</summary>
    private const int PortionRecordsMax = 100;

    private readonly ClusterSim _sim = new(nodes: 1, createDatabase: loop => new SimDatabase(loop));
    private int _largest;
    private bool _isFailing = true;

    public CheckpointCatchUpTests()
    {
        _sim.App("shop").Function("idle", f => f.Post(), _ => Task.CompletedTask);
        _sim.Database!.BeforeCheckpoint = records =>
        {
            _largest = Math.Max(_largest, records);
            if (_isFailing)
            {
                throw new StorageException(StorageError.Unavailable, "no space");
            }
        };
    }

    private int LogLength =>
        _sim.Database!.Tables.Partitions.Values.Single(one =>
            one.Partition.App == "shop"
        ).Entries.Count;

    [FullRunFact]
    public void Failing_checkpoints_are_reported_and_catch_up_when_the_cause_is_gone() =>
        _sim.Run(async () =>
        {
            await WriteAsync();
            await _sim.Loop.DelayAsync(20);
            var health = _sim.Nodes[1].Node.Health;
            Assert.Equal("checkpoint", Assert.Single(health.Failing).Kind.Name);
            Assert.True(LogLength > Keys);

            _isFailing = false;
            await _sim.Loop.DelayAsync(35);

            Assert.Empty(health.Failing);
            await AssertCaughtUpAsync();
        });

    [FullRunFact]
    public void A_node_truncates_a_long_log_after_loading() =>
        _sim.Run(async () =>
        {
            await WriteAsync();
            await _sim.StopAsync(1);
            _isFailing = false;

            await _sim.BootAsync(1);
            await _sim.Loop.DelayAsync(5);

            await AssertCaughtUpAsync();
        });

    [FullRunFact]
    public void A_catch_up_that_ends_early_keeps_its_progress_and_loses_nothing() =>
        _sim.Run(async () =>
        {
            await WriteAsync();
            await _sim.StopAsync(1);
            var (whole, portions, failing) = (LogLength, 0, _sim.Database!.BeforeCheckpoint);
            _sim.Database.BeforeCheckpoint = records =>
            {
                _isFailing = ++portions > 5;
                failing!(records);
            };
            await _sim.BootAsync(1);
            await _sim.Loop.DelayAsync(5);
            Assert.Equal(whole - (5 * 20), LogLength);
            await _sim.StopAsync(1);

            (_sim.Database.BeforeCheckpoint, _isFailing) = (failing, false);
            await _sim.BootAsync(1);
            await _sim.Loop.DelayAsync(5);

            await AssertCaughtUpAsync();
        });

    /// <summary>Sets each key, and deletes every third key many entries later.</summary>
    private async Task WriteAsync()
    {
        var store = _sim.Nodes[1].Node.Store("shop");
        for (var key = 0; key < Keys; key++)
        {
            await store.SetTextAsync($"k{key}", $"{key}");
        }

        for (var key = 0; key < Keys; key += 3)
        {
            await store.DeleteAsync($"k{key}");
        }
    }

    private async Task AssertCaughtUpAsync()
    {
        Assert.InRange(LogLength, 0, 19);
        Assert.InRange(_largest, 1, PortionRecordsMax);
        await _sim.StopAsync(1);
        var store = (await _sim.BootAsync(1)).Node.Store("shop");
        for (var key = 0; key < Keys; key++)
        {
            Assert.Equal(key % 3 == 0 ? null : $"{key}", await store.GetTextAsync($"k{key}"));
        }
    }
}
