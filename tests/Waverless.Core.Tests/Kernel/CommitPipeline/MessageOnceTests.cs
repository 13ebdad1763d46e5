using Waverless.Events;
using Waverless.Simulation;

namespace Waverless.Kv.Messages;

/// <summary>Messages with an idempotency key are enqueued once within the retention time.</summary>
public sealed class MessageOnceTests
{
    private readonly Sim _sim = new();
    private readonly List<string> _received = [];

    [Theory]
    [InlineData("work")]
    [InlineData("other/work")]
    public void A_duplicate_message_is_dropped_but_the_writes_of_its_batch_are_committed(
        string target
    )
    {
        AddApps();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            for (var i = 0; i < 3; i++)
            {
                var result = await node.Store("app")
                    .CommitAsync(
                        new KvBatch()
                            .Set($"key_{i}", "x"u8)
                            .Enqueue(target, "m"u8, idempotencyKey: "once")
                    );
                Assert.True(result.IsCommitted, result.Reason);
                await _sim.DelayAsync(100);
            }

            await node.DrainedAsync("app", "other");
            Assert.Equal(["m"], _received);
            Assert.Equal("x", await node.Store("app").GetTextAsync("key_2"));
        });
    }

    [Fact]
    public void An_idempotency_key_is_scoped_to_the_sender_and_the_target_function()
    {
        AddApps();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var once = new MessageOptions { IdempotencyKey = "k" };
            foreach (var sender in new[] { "app", "other" })
            {
                await node.Store(sender).EnqueueTextAsync("app/work", "1", once);
                await node.Store(sender).EnqueueTextAsync("app/more", "2", once);
            }

            await _sim.UntilAsync(() => _received.Count == 4);
        });
    }

    [Fact]
    public void After_the_retention_the_key_is_free_again()
    {
        _sim.Settings = _sim.Settings with { IdempotencyRetention = TimeSpan.FromSeconds(10) };
        AddApps();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var once = new MessageOptions { IdempotencyKey = "k" };
            await node.Store("app").EnqueueTextAsync("work", "1", once);
            await _sim.DelayAsync(5_000);
            await node.Store("app").EnqueueTextAsync("work", "1", once);
            await _sim.DelayAsync(6_000);
            await node.Store("app").EnqueueTextAsync("work", "3", once);
            await _sim.UntilAsync(() => _received.Count == 2);

            Assert.Equal(["1", "3"], _received);
        });
    }

    [Theory]
    [InlineData("app")]
    [InlineData("other")]
    [ExpectsLog(LogId.DeadLetter)]
    public void A_message_that_the_store_skips_for_another_payload_becomes_a_dead_letter(string app)
    {
        AddApps();

        _sim.Run(async () =>
        {
            // Concurrent senders pass their checks, as these events do.
            var node = await _sim.BootAsync();
            var (commit, letters) = (new Commit(), node.Node.DeadLetters);
            foreach (var payload in new[] { "1"u8.ToArray(), "1"u8.ToArray(), "2"u8.ToArray() })
            {
                commit.AddEventOnce(
                    new("once"u8.ToArray(), 60_000, payload),
                    app == "app" ? default(PartitionId?) : new PartitionId(app, 0),
                    "work"u8,
                    EventState.Ready,
                    0,
                    EventPosition.NormalPriority,
                    new EventRecord { Kind = EventKind.Message, Payload = payload }
                );
            }

            await node.Node.Commits.CommitQuietlyAsync(new("app", 0), commit, default);
            await _sim.DelayAsync(1_000);

            var letter = Assert.Single((await letters.ListAsync(new())).Letters);
            Assert.Contains("another payload", letter.LastError!.Value.Text);
            Assert.Equal(["1"], _received);
            await letters.ReplayAllAsync(new());
            await _sim.UntilAsync(() => _received.Count == 2);
            Assert.Equal(["1", "2"], _received);
        });
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [ExpectsLog(Faults.Store, LogId.DeadLetter)]
    public void A_crash_during_the_delivery_loses_no_message_with_a_reused_key(int commits)
    {
        AddApps();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var commit = new Commit();
            foreach (var payload in new[] { "1"u8.ToArray(), "2"u8.ToArray() })
            {
                commit.AddEventOnce(
                    new(("idempotency/m/"u8 + "work/k"u8).ToArray(), 60_000, payload),
                    new PartitionId("other", 0),
                    "work"u8,
                    EventState.Ready,
                    0,
                    EventPosition.NormalPriority,
                    new EventRecord { Kind = EventKind.Message, Payload = payload }
                );
            }

            node.Engine.CrashAfter = (_, _) => --commits == 0;
            _ = node.Node.Commits.CommitQuietlyAsync(new("app", 0), commit, default).AsTask();
            await _sim.DelayAsync(1_000);
            node.Crash();
            node = await _sim.BootAsync();
            await _sim.DelayAsync(1_000);

            var letters = (await node.Node.DeadLetters.ListAsync(new())).Letters;
            Assert.NotEmpty(letters);
            Assert.All(letters, letter => Assert.Equal("2"u8, letter.Record.Payload.Span));
        });
    }

    [Fact]
    public void A_cascade_ends_though_a_message_was_dropped_at_its_target()
    {
        AddApps();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var first = await node.CallAsync("app/send", "k", cascade: true);
            var second = await node.CallAsync("app/send", "k", cascade: true);

            Assert.True(first.Cascade!.IsFinished);
            Assert.Equal(3, first.Cascade.Invocations);
            Assert.True(second.Cascade!.IsFinished);
            Assert.Equal(1, second.Cascade.Invocations);
            Assert.Equal(2, _received.Count);
        });
    }

    [Fact]
    [ExpectsLog(Faults.Store, LogId.EventFailed)]
    public void Random_crashes_neither_lose_nor_duplicate_messages()
    {
        for (var seed = 1; seed <= 40; seed++)
        {
            Tell(seed);
        }
    }

    /// <summary>
    /// Simulates a sender that retries each message with its idempotency key, a slow or full store,
    /// and two crashes. Each message must take effect once.
    /// </summary>
    private static void Tell(int seed)
    {
        var sim = new Sim(seed);
        sim.App("from")
            .Function("idle", f => f.Post(), _ => Task.CompletedTask)
            .Share("to", "nothing", Apps.KeyOperations.Get);
        sim.App("to")
            .Function(
                "count",
                f => f.OnMessage().Writes("count_{}").Reads("count_{}"),
                async call =>
                {
                    var key = $"count_{call.Text}";
                    if (sim.Random.Next(8) == 0)
                    {
                        throw new InvalidOperationException("simulated");
                    }

                    var count = int.Parse(
                        await call.GetAsync(key) ?? "0",
                        System.Globalization.CultureInfo.InvariantCulture
                    );
                    await call.SetAsync(key, $"{count + 1}");
                }
            );
        sim.Settings = sim.Settings with { AttemptsMax = 50 };
        sim.Run(() => TellAsync(sim));
    }

    private static async Task TellAsync(Sim sim)
    {
        const int Messages = 12;
        var next = 0;
        for (var boot = 1; next < Messages || boot <= 3; boot++)
        {
            var node = await sim.BootAsync();
            var left = boot < 3 ? sim.Random.Next(5, 60) : int.MaxValue;
            node.Engine.Delay = () => sim.Random.Next(4) == 0 ? sim.Random.Next(1, 30) : 0;
            node.Engine.Fault = (_, _) =>
                sim.Random.Next(15) == 0
                    ? CommitResult.Rejected(CommitRejection.StorageFull, "simulated: full")
                    : null;
            node.Engine.CrashAfter = (_, _) => --left == 0;
            while (next < Messages && !node.IsDead)
            {
                var batch = new KvBatch().Set($"sent_{next}", "x"u8);
                var text = System.Text.Encoding.UTF8.GetBytes($"{next}");
                batch.Enqueue("to/count", text, idempotencyKey: $"message-{next}");
                var sending = node.Store("from").CommitAsync(batch).AsTask();
                await sim.UntilAsync(() => sending.IsCompleted || node.IsDead);

                // Simulates lost answers: the sender does not know whether the message was
                // committed.
                var heard = sending.IsCompletedSuccessfully && sim.Random.Next(3) != 0;
                if (heard && (await sending).IsCommitted)
                {
                    next++;
                }
            }

            if (boot < 3)
            {
                var deadline = sim.DelayAsync(2_000);
                await sim.UntilAsync(() => node.IsDead || deadline.IsCompleted);
                node.Crash();
                continue;
            }

            for (var i = 0; i < Messages; i++)
            {
                string? count = null;
                while (count is null)
                {
                    await sim.DelayAsync(50);
                    count = await node.Store("to").GetTextAsync($"count_{i}");
                }
            }

            await node.DrainedAsync("from", "to");
            await sim.DelayAsync(2_000);
            for (var i = 0; i < Messages; i++)
            {
                Assert.Equal("1", await node.Store("to").GetTextAsync($"count_{i}"));
            }

            return;
        }
    }

    private void AddApps()
    {
        _sim.App("app")
            .Function("work", f => f.OnMessage(), Receive)
            .Function("more", f => f.OnMessage(), Receive)
            .Function(
                "send",
                f => f.Post().Sends("work").Sends("other/work"),
                call =>
                    call.CommitAsync(
                        new KvBatch()
                            .Enqueue("work", "1"u8, idempotencyKey: call.Text)
                            .Enqueue("other/work", "2"u8, idempotencyKey: call.Text)
                    )
            );
        _sim.App("other").Function("work", f => f.OnMessage(), Receive);
    }

    private Task Receive(ScriptCall call)
    {
        _received.Add(call.Text);
        return Task.CompletedTask;
    }
}
