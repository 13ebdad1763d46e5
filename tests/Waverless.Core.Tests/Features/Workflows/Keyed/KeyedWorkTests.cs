using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Simulation;
using Waverless.Timers;
using static Waverless.Workflows.KeyedShop;

namespace Waverless.Workflows;

public sealed class KeyedWorkTests
{
    private static readonly string[] Tenants = ["a", "b", "c"];

    [Theory]
    [InlineData(2)]
    [InlineData(64)]
    public void Messages_take_the_explicit_the_declared_or_the_inherited_key(int partitions) =>
        Run(
            async shop =>
            {
                await shop.SendAsync(
                    "a",
                    new KvBatch()
                        .Enqueue("add", [])
                        .Enqueue("declared", [])
                        .Enqueue("declared", Of("b"))
                        .Enqueue("add", [], new MessageOptions { PartitionKey = "c" })
                        .Enqueue("total", [])
                );
                await shop.Store.CommitAsync(new KvBatch().Set("done_d", "x"u8).Enqueue("add", []));

                Assert.Equal(
                    "2,1,1,1,1",
                    await shop.ReadAsync("n_a", "n_b", "n_c", "n_d", "total")
                );
            },
            new(partitions: partitions)
        );

    [Fact]
    public void A_missing_or_contradictory_key_is_refused_at_the_sender() =>
        Run(async shop =>
        {
            var missing = await shop.Store.EnqueueTextAsync("declared", "{}").OrRefusalAsync();
            var both = await shop.Store.CommitAsync(
                new KvBatch().Enqueue(
                    "declared",
                    Of("a"),
                    new MessageOptions { PartitionKey = "b" }
                )
            );
            var timer = await shop
                .Node.Node.Timers("shop")
                .SetAsync(Soon(shop, "declared"))
                .OrRefusalAsync();

            Assert.Contains("'shop/declared' is partitioned by 'tenant'", missing.Reason);
            Assert.Contains("is 'a' in the payload, but 'b' in the options", both.Reason);
            Assert.Contains("ITimers.ForKey", timer.Reason);
        });

    [Fact]
    public void Messages_without_a_key_spread_and_take_effect_once_per_idempotency_key() =>
        Run(async shop =>
        {
            for (var i = 0; i < 40; i++)
            {
                await shop.Store.CommitAsync(
                    new KvBatch()
                        .Enqueue("note", "plain"u8)
                        .Enqueue("note", "once"u8, idempotencyKey: "k")
                );
                await shop.Store.CommitAsync(
                    new KvBatch { IdempotencyKey = "k" }.Enqueue("total", [])
                );
                await shop.Store.CommitAsync(
                    new KvBatch { IdempotencyKey = "n" }.Enqueue("note", "batch"u8)
                );
            }

            Assert.Equal("1", await shop.ReadAsync("total"));
            Assert.Equal(42, shop.Notes.Count);
            Assert.InRange(shop.Notes.DistinctBy(note => note.Partition).Count(), 6, 8);
        });

    [Theory]
    [InlineData(2)]
    [InlineData(64)]
    public void An_ordering_key_orders_the_messages_of_each_partition_key(int partitions) =>
        Run(
            async shop =>
            {
                var batch = new KvBatch();
                for (var i = 0; i < 30; i++)
                {
                    batch.Enqueue(
                        "note",
                        [(byte)('0' + (i / 3))],
                        new MessageOptions { OrderingKey = "o", PartitionKey = Tenants[i % 3] }
                    );
                }

                await shop.SendAsync("a", batch);
                await shop.Sim.UntilAsync(() => shop.Notes.Count == 30);

                Assert.All(
                    shop.Notes.GroupBy(note => note.Key, note => note.Text),
                    one => Assert.Equal("0123456789", string.Concat(one))
                );
            },
            new(partitions: partitions)
        );

    [Fact]
    public void A_batch_has_the_events_of_one_key_and_the_keys_share_one_wait()
    {
        var app = new KeyedShop(partitions: 2);
        var seen = new List<bool>();
        app.Definition.Function(
            "each",
            f => f.OnMessage().OnSet("done_{}").Batch(100, TimeSpan.FromSeconds(1)),
            call =>
            {
                seen.AddRange(
                    call.Invocation.Batch!.Events.Select(one =>
                        (one.Record.PartitionKey ?? $"{one.Key}"[5..])
                        == call.Invocation.PartitionKey
                    )
                );
                return Task.CompletedTask;
            }
        );
        Run(
            async shop =>
            {
                for (var i = 0; i < 12; i++)
                {
                    await shop.Store.CommitAsync(
                        new KvBatch().Set($"done_t{i}", "x"u8).Enqueue("each", [])
                    );
                }

                await shop.Sim.DelayAsync(1_500);
                Assert.Equal(Enumerable.Repeat(true, 24), seen);
            },
            app
        );
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    public void Failure_continuations_and_dead_letter_handlers_get_the_key_of_the_failed_event()
    {
        var app = new KeyedShop();
        app.Definition.Answers(
            "fail",
            f => f.OnMessage(),
            _ => new(InvocationResult.Fail(InvocationStatus.PermissionDenied, "no"))
        );
        app.Definition.With("add", f => f with { DeadLettersOf = [] })
            .With("total", f => f with { DeadLettersOf = [] });
        Run(
            async shop =>
            {
                var jobs = shop.Node.Node.Jobs;
                await jobs.WaitAsync(
                    await jobs.EnqueueAsync(
                        "shop/fail",
                        options: new() { PartitionKey = "a", OnFailure = "declared" }
                    )
                );

                Assert.Equal("2,1", await shop.ReadAsync("n_a", "total"));
            },
            app
        );
    }

    [Theory]
    [InlineData(2)]
    [InlineData(64)]
    public void Jobs_and_continuations_follow_the_key_even_if_the_id_was_created_without_it(
        int partitions
    ) =>
        Run(
            async shop =>
            {
                var jobs = shop.Node.Node.Jobs;
                var first = await jobs.WaitAsync(
                    await jobs.EnqueueAsync("shop/declared", Of("a"), new() { Then = "add" })
                );
                Assert.Equal(
                    JobState.Succeeded,
                    (await jobs.WaitAsync(first!.ContinuedBy!))!.State
                );
                Assert.True(JobId.TryParse(first.Id, out var parsed));
                Assert.Equal(shop.App.Partitions.IdOfValue("a"), parsed.Home);

                var (runs, waits) = (jobs.NewId("shop/add"), jobs.NewId("shop/add"));
                await shop.Store.CommitAsync(
                    new KvBatch()
                        .Set("done_b", "x"u8)
                        .EnqueueJob(runs, "add", [])
                        .EnqueueJob(waits, "add", [], new() { Delay = TimeSpan.FromSeconds(1) })
                );

                Assert.True(await jobs.CancelAsync(waits));
                Assert.Equal(runs, (await jobs.WaitAsync(runs))!.Id);
                Assert.Equal("2,1", await shop.ReadAsync("n_a", "n_b"));
                shop.App.Partitions = shop.Next(1);
                Assert.Equal(4, (await jobs.ListAsync()).Jobs.Count);
                Assert.NotNull(await jobs.FindAsync(runs));
            },
            new(partitions: partitions)
        );

    [Theory]
    [InlineData(2)]
    [InlineData(64)]
    public void Each_key_has_its_own_timer_names(int partitions) =>
        Run(
            async shop =>
            {
                var timers = shop.Node.Node.Timers("shop");
                foreach (var tenant in Tenants)
                {
                    await shop.SendAsync(
                        tenant,
                        new KvBatch().SetTimer(Soon(shop, "add")).SetTimer(Soon(shop, "total"))
                    );
                }

                await timers.ForKey("b").DeleteAsync("soon/add");
                await timers
                    .ForKey("x y")
                    .SetAsync(Soon(shop, "declared") with { Payload = Of("c") });
                var first = Assert.Single(await timers.ForKey("a").ListAsync(limit: 1));

                Assert.Equal(
                    "soon/total",
                    Assert.Single(await timers.ForKey("a").ListAsync(first)).Timer.Name
                );
                Assert.Equal(
                    "x y",
                    (await timers.ForKey("x y").GetAsync("soon/declared"))!.PartitionKey
                );
                Assert.Null(await timers.GetAsync("soon/add"));
                Assert.NotNull(await timers.FireAsync("add", "a/soon/add", 0, default));
                Assert.Equal("2,,2,3", await shop.ReadAsync("n_a", "n_b", "n_c", "total"));
            },
            new(partitions: partitions)
        );

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    public void A_message_without_a_key_cannot_set_a_timer() =>
        Run(async shop =>
        {
            shop.Outgoing = new KvBatch().SetTimer(Soon(shop, "note"));
            var jobs = shop.Node.Node.Jobs;

            var job = await jobs.WaitAsync(await jobs.EnqueueAsync("shop/send"));

            Assert.Contains("cannot change the timer 'soon/note'", job!.Error);
        });

    [Theory]
    [InlineData(2)]
    [InlineData(64)]
    public void Each_key_has_its_own_idempotency_keys(int partitions) =>
        Run(
            async shop =>
            {
                foreach (var tenant in Tenants.Concat(Tenants))
                {
                    await SendOnceAsync(shop, tenant);
                }

                Assert.Equal(
                    Tenants.SelectMany(tenant => Enumerable.Repeat(tenant, 5)),
                    shop.Notes.Select(note => note.Key)
                );
            },
            new(partitions: partitions)
        );

    [Fact]
    public void Idempotency_keys_hold_across_changes_of_the_layout() =>
        Run(async shop =>
        {
            shop.UseOnePartition();
            var first = await SendOnceAsync(shop, "a");
            shop.App.Partitions = shop.Next(64);
            var second = await SendOnceAsync(shop, "b", "other");
            shop.App.Partitions = shop.Next(3);

            Assert.Equal(first, await SendOnceAsync(shop, "a"));
            Assert.Equal(second, await SendOnceAsync(shop, "b", "other"));
            Assert.Equal(10, shop.Notes.Count);
        });

    private static NamedTimer Soon(KeyedShop shop, string function) =>
        new(
            $"soon/{function}",
            function,
            new FunctionTimer { At = shop.Sim.Time.GetUtcNow().AddSeconds(1) }
        );

    /// <summary>Makes a call, two batches, a message and a job with idempotency keys.</summary>
    private static async Task<string> SendOnceAsync(
        KeyedShop shop,
        string tenant,
        string once = "k"
    )
    {
        var options = new MessageOptions { PartitionKey = tenant };
        Assert.True((await shop.CallAsync("note", tenant, once)).IsCompleted);
        KvBatch[] batches =
        [
            new KvBatch { IdempotencyKey = once }
                .Set($"done_{tenant}", "x"u8)
                .Enqueue("note", []),
            new KvBatch { IdempotencyKey = $"{once}2" }.Enqueue("note", [], options),
            new KvBatch().Enqueue("note", [], options with { IdempotencyKey = once }),
        ];
        foreach (var batch in batches)
        {
            Assert.True((await shop.Store.CommitAsync(batch)).IsCommitted);
        }

        var job = await shop.Node.Node.Jobs.EnqueueAsync(
            "shop/note",
            options: new() { PartitionKey = tenant, IdempotencyKey = $"{once}2" }
        );
        await shop.Sim.DelayAsync(500);
        return job;
    }
}
