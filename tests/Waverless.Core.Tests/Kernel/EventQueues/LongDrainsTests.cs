using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Simulation;

namespace Waverless.Events;

/// <summary>Long-running functions do not use all guest threads.</summary>
public sealed class LongDrainsTests
{
    [Fact]
    public void A_function_counts_as_long_running_when_most_recent_runs_were_long()
    {
        var statistics = new FunctionStatistics(TimeProvider.System);
        var long_ = TimeProvider.System.TimestampFrequency * FunctionStatistics.LongMs / 1_000;
        for (var run = 0; run < 3; run++)
        {
            statistics.RecordRun(long_);
            Assert.False(statistics.IsLong);
        }

        statistics.RecordRun(long_);
        Assert.True(statistics.IsLong);
        for (var run = 0; run < 4; run++)
        {
            statistics.RecordRun(1);
        }

        Assert.False(statistics.IsLong);
    }

    [Fact]
    public void A_long_drain_over_the_limit_waits_until_another_drain_exits()
    {
        var drains = new LongDrains(2);
        var group = new DrainGroup(null!);
        Assert.True(drains.TryEnter(group, reserved: 0));
        Assert.True(drains.TryEnter(group, reserved: 0));
        Assert.False(drains.TryEnter(group, reserved: 0));
        Assert.Equal((2, 1), (drains.Running, drains.Waiting));
        drains.Exit(group);
        Assert.Equal((2, 0), (drains.Running, drains.Waiting));
        drains.Exit(group);
        drains.Exit(group);
        Assert.Equal((0, 0), (drains.Running, drains.Waiting));
    }

    [Fact]
    public void Waiting_functions_take_turns_and_a_short_function_keeps_its_reserved_thread()
    {
        var drains = new LongDrains(1);
        DrainGroup large = new(null!),
            small = new(null!),
            quick = new(null!);
        foreach (var group in new[] { large, large, large, large, small })
        {
            drains.TryEnter(group, reserved: 0);
        }

        Assert.True(drains.TryEnter(quick, reserved: 1));
        Assert.False(drains.TryEnter(quick, reserved: 1));
        Assert.Same(quick, drains.Exit(quick));
        Assert.Null(drains.Exit(quick));
        Assert.Same(large, drains.Exit(large));
        Assert.Same(small, drains.Exit(large));
    }

    [Fact]
    public void Long_and_short_functions_all_complete_with_a_limit_of_one_long_drain()
    {
        var sim = new Sim { Settings = new() { Events = new() { LongDrainsMax = 1 } } };
        sim.Runtime.Traits = new(
            InstanceKind.Managed,
            RunsSynchronously: true,
            Waverless.Apps.CommitMode.Atomic
        );
        var ran = new Dictionary<string, int>
        {
            ["long"] = 0,
            ["other"] = 0,
            ["short"] = 0,
        };
        var app = sim.App("app");
        foreach (var name in ran.Keys.ToList())
        {
            app.Function(
                name,
                f => f.OnSet(name + "_{}"),
                _ =>
                {
                    ran[name]++;
                    if (name != "short")
                    {
                        sim.Time.Advance(TimeSpan.FromMilliseconds(60));
                    }

                    return Task.CompletedTask;
                }
            );
        }

        sim.Run(async () =>
        {
            var node = await sim.BootAsync();
            for (var round = 0; round < 10; round++)
            {
                var batch = new KvBatch();
                foreach (var name in ran.Keys)
                {
                    batch.Set($"{name}_{round}", "x"u8);
                    batch.Set($"{name}_a{round}", "x"u8);
                }

                await node.Store("app").CommitAsync(batch);
            }

            await node.DrainedAsync("app");
            Assert.All(ran.Values, count => Assert.Equal(20, count));
        });
    }
}
