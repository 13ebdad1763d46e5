using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Events;

/// <summary>A slow event does not delay other events that have become ready at the same time.</summary>
public sealed class LaneWakeTests
{
    private const int Messages = 3;
    private const int SlowMs = 20_000;

    private readonly Sim _sim = new();
    private int _begun;

    public LaneWakeTests() =>
        _sim.App("app")
            .Function(
                "work",
                f => f.OnMessage(),
                async _ =>
                {
                    _begun++;
                    await _sim.DelayAsync(SlowMs);
                }
            );

    [Fact]
    public void Delayed_messages_with_the_same_due_time_run_in_parallel() =>
        _sim.Run(async () =>
        {
            await SendAsync(await _sim.BootAsync(), TimeSpan.FromSeconds(1));

            await _sim.DelayAsync(2_000);

            Assert.Equal(Messages, _begun);
        });

    [Fact]
    public void Messages_that_a_crash_has_interrupted_run_in_parallel() =>
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await SendAsync(node, TimeSpan.Zero);
            await _sim.UntilAsync(() => _begun == Messages);
            node.Crash();

            await _sim.BootAsync();
            await _sim.DelayAsync(2_000);

            Assert.Equal(2 * Messages, _begun);
        });

    private static async Task SendAsync(SimNode node, TimeSpan delay)
    {
        var batch = new KvBatch();
        for (var i = 0; i < Messages; i++)
        {
            batch.Enqueue("work", "x"u8, new MessageOptions { Delay = delay });
        }

        Assert.True((await node.Store("app").CommitAsync(batch)).IsCommitted);
    }
}
