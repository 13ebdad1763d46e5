using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Managed;

namespace Waverless.Testing.Flow;

public sealed class WaitingClockTests
{
    [Fact]
    [ExpectsLog(LogId.EventFailed)]
    public async Task The_next_event_starts_before_the_clock_passes_the_timeout_that_freed_its_slot()
    {
        var starts = new ConcurrentQueue<DateTimeOffset>();
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddFunction(
                "app/work",
                ([Inject] TimeProvider time, CancellationToken ct) =>
                {
                    starts.Enqueue(time.GetUtcNow());
                    return starts.Count == 1
                        ? Task.Delay(TimeSpan.FromHours(1), time, ct)
                        : Task.CompletedTask;
                },
                f => f.OnMessage().Concurrency(1).Timeout(TimeSpan.FromSeconds(2))
            )
        );
        await host.Store("app")
            .CommitAsync(new KvBatch().Enqueue("work", "a"u8).Enqueue("work", "b"u8));

        await host.AdvanceAsync(TimeSpan.FromSeconds(40));

        Assert.Equal(TimeSpan.FromSeconds(2), starts.ElementAt(1) - starts.First());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_clock_waits_for_a_function_that_computes_but_not_for_one_that_polls(
        bool polls
    )
    {
        var (before, after) = (default(DateTimeOffset), default(DateTimeOffset));
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddFunction(
                "app/work",
                async ([Inject] TimeProvider time) =>
                {
                    before = time.GetUtcNow();
                    var delay = Task.Delay(TimeSpan.FromSeconds(5), time);
                    var watch = Stopwatch.StartNew();
                    while (polls ? !delay.IsCompleted : watch.ElapsedMilliseconds < 200)
                    {
                        Thread.SpinWait(100);
                    }

                    after = time.GetUtcNow();
                    await delay;
                },
                f => f.OnMessage()
            )
        );
        await host.Store("app").CommitAsync(new KvBatch().Enqueue("work", "a"u8));

        await host.AdvanceAsync(TimeSpan.FromSeconds(10));

        Assert.Equal(TimeSpan.FromSeconds(polls ? 5 : 0), after - before);
    }

    [Fact]
    public async Task The_clock_waits_for_slow_work_after_a_function_has_used_a_lock()
    {
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddFunction(
                    "app/lock",
                    async (FunctionContext context) =>
                    {
                        await context.LockAsync("total");
                    },
                    f => f.Writes("total")
                )
                .AddFunction("app/slow", () => Task.Delay(300), f => f.OnMessage())
        );
        var start = host.Time.GetUtcNow();
        await host.Invoke("app/lock");
        await host.Store("app").CommitAsync(new KvBatch().Enqueue("slow", "a"u8));

        await host.AdvanceAsync(TimeSpan.FromSeconds(1));
        await host.RunUntilIdleAsync();

        Assert.Equal(start, Assert.Single(host.Invocations.Of("app/slow")).Time);
    }

    [Fact]
    [ExpectsLog(LogId.BookkeepingRefused)]
    public async Task The_clock_advances_past_a_due_message_while_the_disk_is_full()
    {
        var runs = 0;
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddFunction("app/work", () => ++runs, f => f.OnMessage())
        );
        await host.Store("app")
            .CommitAsync(new KvBatch().Enqueue("work", "a"u8, TimeSpan.FromSeconds(1)));

        host.Faults.IsDiskFull = true;
        await host.AdvanceAsync(TimeSpan.FromSeconds(2));
        host.Faults.IsDiskFull = false;
        await host.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(1, runs);
        Assert.Equal(0, (await host.Flow.ListQueuesAsync()).Sum(queue => queue.Total.Waiting));
    }
}
