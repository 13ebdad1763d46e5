using System.Text;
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
                        call.Invocation.Batch!.Pending.Select(one => Encoding.UTF8.GetString(one.Record.Payload.Span))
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
