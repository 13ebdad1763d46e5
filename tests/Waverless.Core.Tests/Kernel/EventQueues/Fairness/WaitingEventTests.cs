using System.Text;
using Waverless.Flow;
using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Events;

public sealed class WaitingEventTests
{
    private readonly Sim _sim = new();
    private readonly List<string> _seen = [];

    [Fact]
    public void A_version_that_declares_a_partition_key_keeps_the_order_of_waiting_messages()
    {
        var app = _sim.App("app");
        app.Function(
            "work",
            f => f.OnMessage(),
            async call =>
            {
                _seen.Add(call.Text);
                await _sim.DelayAsync(100);
            }
        );
        var texts = Enumerable.Range(0, 6).Select(i => $$"""{"tenant":"a","n":{{i}}}""").ToList();
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await node.Node.Triggers.PauseAsync();
            foreach (var text in texts)
            {
                await node.Store("app").EnqueueTextAsync("work", text, new() { OrderingKey = "k" });
                if (text == texts[2])
                {
                    app.IsKeyed = true;
                    app.With("work", f => f with { PartitionBy = new("tenant") });
                    await node.Node.Deployer.DeployAsync(_sim.Runtime.Version(app), default);
                }
            }

            await node.Node.Triggers.ResumeAsync();
            await node.DrainedAsync("app");
            Assert.Equal(texts, _seen);
        });
    }

    [Theory]
    [InlineData("sum", false, 1)]
    [InlineData("relay", false, 1)]
    [InlineData("relay", true, 20)]
    public void Only_named_keys_split_a_batch(string target, bool isNamed, int batches)
    {
        _sim.App("app")
            .Function(
                "relay",
                f => f.OnMessage().Sends("app/sum"),
                call => call.CommitAsync(new KvBatch().Enqueue("sum", "1"u8.ToArray()))
            )
            .Function(
                "sum",
                f => f.OnMessage().Batch(100, TimeSpan.FromSeconds(10)),
                _ =>
                {
                    _seen.Add("batch");
                    return Task.CompletedTask;
                }
            );
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            for (var i = 0; i < 20; i++)
            {
                var options = new MessageOptions
                {
                    PartitionKey = $"{i}",
                    FairnessKey = isNamed ? $"t{i}" : null,
                };
                await node.Store("app").EnqueueTextAsync(target, "1", options);
            }

            await node.Node.StopAsync(default);
            await (await _sim.BootAsync()).DrainedAsync("app");
            Assert.Equal(batches, _seen.Count);
        });
    }

    [Fact]
    public void A_pause_holds_an_event_that_waits_for_a_slot_of_its_app()
    {
        var app = _sim.App("app");
        app.Limits = app.Limits with { Concurrency = 1 };
        app.Function("slow", f => f.OnMessage().Concurrency(1), _ => _sim.DelayAsync(1_000));
        app.Function(
            "work",
            f => f.OnMessage().Concurrency(1),
            call =>
            {
                _seen.Add($"attempt {call.Invocation.Attempt}");
                return Task.CompletedTask;
            }
        );
        _sim.Run(async () =>
        {
            var (node, scope) = (await _sim.BootAsync(), new RuleScope(null, null, "acme"));
            await node.Store("app").EnqueueTextAsync("slow", "");
            await _sim.DelayAsync(100);
            await node.Store("app").EnqueueTextAsync("work", "", new() { FairnessKey = "acme" });
            await _sim.DelayAsync(100);
            await node.Node.RuleStore.ChangeAsync(
                scope,
                rule => rule with { IsPaused = true },
                default
            );
            await _sim.DelayAsync(5_000);
            Assert.Empty(_seen);

            await node.Node.RuleStore.ChangeAsync(scope, _ => default, default);
            await node.DrainedAsync("app");
            Assert.Equal(["attempt 1"], _seen);
        });
    }

    [Fact]
    public void A_batch_reads_its_payloads_in_pages()
    {
        _sim.Settings = new() { Events = new() { LaneBytesMax = 100_000 } };
        _sim.App("app")
            .Function(
                "work",
                f => f.OnMessage().Batch(100, TimeSpan.FromMilliseconds(10)),
                call =>
                {
                    _seen.AddRange(
                        call.Invocation.Batch!.Pending.Select(one =>
                            Encoding.UTF8.GetString(one.Record.Payload.Span)
                        )
                    );
                    return Task.CompletedTask;
                }
            );
        var texts = Enumerable.Range(0, 900).Select(i => $"{i, 500}").ToList();
        _sim.Run(async () =>
        {
            var (node, batch, reads) = (await _sim.BootAsync(), new KvBatch(), 0);
            node.Engine.ReadDelay = () =>
            {
                reads++;
                return 0;
            };
            texts.ForEach(text => batch.Enqueue("work", Encoding.UTF8.GetBytes(text)));
            await node.Store("app").CommitAsync(batch);
            await node.DrainedAsync("app");

            Assert.Equal(texts, _seen.Order(StringComparer.Ordinal));
            Assert.InRange(reads, 1, 100);
        });
    }
}
