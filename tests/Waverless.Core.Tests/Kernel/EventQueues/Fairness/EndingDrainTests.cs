using Waverless.Apps;
using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Events;

public sealed class EndingDrainTests
{
    private readonly Sim _sim = new();

    [Fact]
    public void A_chain_of_messages_needs_no_task_for_each_hop()
    {
        const int Hops = 200;
        List<long> steps = [];
        _sim.App("app")
            .Function(
                "hop",
                f => f.OnMessage().Sends("hop").Commit(CommitMode.Atomic),
                async call =>
                {
                    steps.Add(_sim.Loop.Steps);
                    if (steps.Count < Hops)
                    {
                        await call.CommitAsync(new KvBatch().Enqueue("hop", "x"u8));
                    }
                }
            );

        Run();

        Assert.Equal(Hops, steps.Count);
        Assert.InRange(steps.Distinct().Count(), 1, Hops / 10);
    }

    [Fact]
    public void The_messages_of_one_commit_still_run_at_the_same_time()
    {
        const int Messages = 3;
        var together = new TaskCompletionSource();
        var started = 0;
        _sim.App("app")
            .Function(
                "hop",
                f => f.OnMessage().Sends("hop").Commit(CommitMode.Atomic),
                async call =>
                {
                    if (started++ == 0)
                    {
                        var batch = new KvBatch();
                        for (var count = 0; count < Messages; count++)
                        {
                            batch.Enqueue("hop", "x"u8);
                        }

                        await call.CommitAsync(batch);
                    }
                    else if (started > Messages)
                    {
                        together.SetResult();
                    }
                    else
                    {
                        await together.Task;
                    }
                }
            );

        Run();

        Assert.Equal(1 + Messages, started);
    }

    private void Run() =>
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await node.Store("app").EnqueueTextAsync("hop", "x");
            await node.DrainedAsync("app");
        });
}
