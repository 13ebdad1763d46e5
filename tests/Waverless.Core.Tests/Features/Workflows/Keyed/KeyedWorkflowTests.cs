using Waverless.Simulation;
using static Waverless.Workflows.KeyedShop;

namespace Waverless.Workflows;

public sealed class KeyedWorkflowTests
{
    [Theory]
    [InlineData(2)]
    [InlineData(64)]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    public void The_id_alone_finds_signals_and_cancels_a_workflow_with_a_key(int partitions) =>
        Run(
            async shop =>
            {
                Assert.True(await StartAsync(shop, "w", "a"));
                Assert.False(await StartAsync(shop, "w", "a"));
                await shop.SendAsync(
                    "c",
                    new(),
                    WorkflowMessage.Start(KeyedShop.Flow, "w", Of("c")),
                    Event("w", "1"),
                    Event("w", "2"),
                    WorkflowMessage.Start(KeyedShop.Flow, "x", Of("c"))
                );
                await shop.Sim.DelayAsync(500);

                Assert.Equal("a:12", await shop.FinishAsync("w"));
                Assert.NotEmpty((await shop.Flows.ReadHistoryAsync(KeyedShop.Flow, "w"))!);
                Assert.True(await shop.Flows.CancelAsync(KeyedShop.Flow, "x"));
                Assert.Equal(
                    WorkflowState.Cancelled,
                    (await shop.Flows.WaitAsync(KeyedShop.Flow, "x"))!.State
                );
                Assert.Equal("1,yes,1,", await shop.ReadAsync("n_a", "done_a", "total", "n_c"));
                await shop.Sim.DelayAsync(130_000);
                Assert.Empty(await shop.RecordsAsync("workflow"));
                Assert.True(await StartAsync(shop, "w", "b"));
                Assert.Equal("b:", await shop.FinishAsync("w"));
            },
            new(partitions: partitions)
        );

    [Fact]
    public void Generated_ids_need_no_pointer_and_workflows_without_a_key_spread() =>
        Run(async shop =>
        {
            var id = await shop.Flows.StartAsync(
                KeyedShop.Flow,
                new ReadOnlyMemory<byte>(Of("a")),
                new() { PartitionKey = "a" }
            );
            var requested = await shop.CallAsync("flow", "b");
            Assert.Empty(await shop.RecordsAsync("workflow-pointer/"));
            for (var i = 0; i < 30; i++)
            {
                Assert.Equal(
                    ":",
                    await shop.FinishAsync((await shop.CallAsync("flow", null)).Text)
                );
            }

            Assert.InRange(
                (await shop.RecordsAsync("workflow/")).DistinctBy(one => one.At).Count(),
                6,
                8
            );
            Assert.Equal("a:", await shop.FinishAsync(id));
            Assert.Equal("b:", await shop.FinishAsync(requested.Text));
        });

    [Theory]
    [InlineData(2)]
    [InlineData(64)]
    public void An_ended_workflow_restarts_from_host_code_and_from_a_function(int partitions) =>
        Run(
            async shop =>
            {
                for (var turn = 0; turn < 4; turn++)
                {
                    if (turn % 2 == 0)
                    {
                        Assert.True(
                            await StartAsync(shop, "w", "a", new() { RestartIfEnded = true })
                        );
                    }
                    else
                    {
                        await shop.SendAsync(
                            "a",
                            new(),
                            WorkflowMessage.Create(
                                KeyedShop.Flow,
                                "w",
                                WorkflowMessage.Restart,
                                Of("a")
                            )
                        );
                        await shop.Sim.DelayAsync(500);
                    }

                    Assert.Equal("a:", await shop.FinishAsync("w"));
                    Assert.Single((await shop.Flows.ListAsync()).Workflows, one => one.Id == "w");
                }

                Assert.Equal("4", await shop.ReadAsync("n_a"));
            },
            new(partitions: partitions)
        );

    [Theory]
    [InlineData(2)]
    [InlineData(64)]
    public void A_retried_workflow_outlives_the_retention_of_its_first_run(int partitions) =>
        Run(
            async shop =>
            {
                await StartAsync(shop, "w", "a");
                await shop.Flows.TerminateAsync(KeyedShop.Flow, "w");
                await shop.Sim.DelayAsync(1_000);

                Assert.True(await shop.Flows.RetryAsync(KeyedShop.Flow, "w", step: 0));
                await shop.Sim.DelayAsync(200_000);

                Assert.Equal("a:", await shop.FinishAsync("w"));
            },
            new(partitions: partitions)
        );

    [Theory]
    [InlineData(2)]
    [InlineData(64)]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    public void A_delayed_workflow_is_listed_keeps_events_and_refuses_the_start_of_another_key(
        int partitions
    ) =>
        Run(
            async shop =>
            {
                await StartAsync(shop, "w", "a", new() { Delay = TimeSpan.FromSeconds(5) });
                await shop.Sim.DelayAsync(500);
                Assert.Single((await shop.Flows.ListAsync()).Workflows);
                await shop.SendAsync(
                    "b",
                    new(),
                    WorkflowMessage.Start(KeyedShop.Flow, "w", Of("b")),
                    Event("w", "1")
                );
                await shop.Sim.DelayAsync(500);

                Assert.Equal("a:1", await shop.FinishAsync("w"));
                Assert.Equal("yes,", await shop.ReadAsync("done_a", "done_b"));
            },
            new(partitions: partitions)
        );

    [Theory]
    [InlineData(2)]
    [InlineData(64)]
    public void A_delayed_restart_from_a_function_runs_once(int partitions) =>
        Run(
            async shop =>
            {
                for (var turn = 0; turn < 3; turn++)
                {
                    var (start, delay) = (
                        WorkflowMessage.StartOf(shop.Sim.Time.GetUtcNow()),
                        TimeSpan.FromSeconds(1)
                    );
                    await shop.SendAsync(
                        "a",
                        new(),
                        WorkflowMessage.Create(
                            KeyedShop.Flow,
                            "w",
                            WorkflowMessage.Announce(start.Step, delay),
                            "child"u8.ToArray()
                        ),
                        WorkflowMessage.Create(
                            KeyedShop.Flow,
                            "w",
                            start with
                            {
                                Name = WorkflowMessage.Announced,
                            },
                            "child"u8.ToArray(),
                            delay
                        )
                    );
                    await shop.Sim.DelayAsync(5_000);
                }

                Assert.Equal("3", await shop.ReadAsync("n_a"));
            },
            new(partitions: partitions)
        );

    [DeepRunFact]
    [ExpectsLog(Faults.Store, LogId.EventFailed, LogId.DeadLetter)]
    public void Competing_starts_and_crashes_leave_one_run_per_id_with_its_events_in_order() =>
        SimSeeds.Run(quick: 20, full: 200, seed => Run(CompeteAsync, new(seed)));

    private static async Task CompeteAsync(KeyedShop shop)
    {
        var random = shop.Sim.Random;
        var ids = Enumerable.Range(0, 6).Select(i => $"w{i}").ToList();
        int Delay() => random.Next(3) == 0 ? random.Next(1, 20) : 0;
        shop.Node.Engine.Delay = Delay;
        var won = new Dictionary<string, bool>();
        foreach (var id in ids)
        {
            await shop.SendAsync(
                "a",
                new(),
                WorkflowMessage.Start(KeyedShop.Flow, id, Of("a")),
                Event(id, "1"),
                Event(id, "2"),
                Event(id, "3"),
                Event(id, "")
            );
            await shop.Sim.DelayAsync(random.Next(20));
            won[id] = await TryWinAsync(id);
            await shop.Sim.DelayAsync(random.Next(40));
            shop.Node.Crash();
            shop.Node = await shop.Sim.BootAsync();
            shop.Node.Engine.Delay = Delay;
        }

        foreach (var id in ids)
        {
            if (won[id])
            {
                // The events of the other key become dead letters.
                await shop.Sim.DelayAsync(1_000);
                Assert.Equal("b:", await shop.FinishAsync(id));
                continue;
            }

            var ended = await shop.Flows.WaitAsync(KeyedShop.Flow, id);
            Assert.Equal(("a", "123"), (ended!.PartitionKey, ended.Result?.Text));
        }

        Assert.Equal("6", await shop.ReadAsync("total"));
        Assert.Equal(12, (await shop.RecordsAsync("workflow/")).Count);
        await shop.Sim.DelayAsync(130_000);
        Assert.Empty(await shop.RecordsAsync("workflow"));

        async Task<bool> TryWinAsync(string id)
        {
            try
            {
                return await StartAsync(shop, id, "b");
            }
            catch (ArgumentException)
            {
                return false;
            }
        }
    }

    private static ValueTask<bool> StartAsync(
        KeyedShop shop,
        string id,
        string tenant,
        WorkflowOptions? options = null
    ) =>
        shop.Flows.TryStartAsync(
            KeyedShop.Flow,
            new ReadOnlyMemory<byte>(Of(tenant)),
            (options ?? new()) with
            {
                Id = id,
                PartitionKey = tenant,
            }
        );
}
