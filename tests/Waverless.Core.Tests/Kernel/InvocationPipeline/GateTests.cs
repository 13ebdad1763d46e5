using Waverless.Concurrency;
using Waverless.Simulation;

namespace Waverless.Invocations;

/// <summary>
/// Admission of calls is limited and fair, and every waiting call is admitted or rejected.
/// </summary>
public sealed class GateTests
{
    [Fact]
    public async Task Nested_calls_are_admitted_first_and_ignore_the_queue_limit()
    {
        var gate = new Gate(1, 1);
        Assert.True(gate.TryEnter());
        var caller = gate.EnterAsync(default).AsTask();
        var nested = new[]
        {
            gate.EnterNestedAsync(default).AsTask(),
            gate.EnterNestedAsync(default).AsTask(),
        };
        Assert.False(await gate.EnterAsync(default));
        foreach (var next in nested)
        {
            gate.Exit();
            Assert.True(await next);
            Assert.False(caller.IsCompleted);
        }

        gate.Exit();
        Assert.True(await caller);
    }

    [Fact]
    public async Task Waiters_are_admitted_in_arrival_order()
    {
        var gate = new Gate(1, 10);
        Assert.True(gate.TryEnter());
        var waiting = Enumerable
            .Range(0, 5)
            .Select(_ => gate.EnterAsync(default).AsTask())
            .ToList();

        foreach (var next in waiting)
        {
            Assert.False(gate.TryEnter());
            gate.Exit();
            Assert.True(await next);
            Assert.Equal(1, gate.Active);
        }

        Assert.Equal(0, gate.Waiting);
    }

    [Fact]
    public async Task The_newest_waiter_is_admitted_first_when_the_oldest_has_waited_too_long()
    {
        var clock = new SimClock();
        var gate = new Gate(1, 10, clock);
        Assert.True(gate.TryEnter());
        var old = gate.EnterAsync(default).AsTask();
        clock.TryAdvance(clock.Elapsed + Gate.LifoThreshold + TimeSpan.FromMilliseconds(1));
        var middle = gate.EnterAsync(default).AsTask();
        var young = gate.EnterAsync(default).AsTask();

        foreach (var next in new[] { young, middle, old })
        {
            Assert.False(next.IsCompleted);
            gate.Exit();
            Assert.True(await next);
        }

        // After the queue was empty, the oldest call is admitted first again.
        var first = gate.EnterAsync(default).AsTask();
        var second = gate.EnterAsync(default).AsTask();
        gate.Exit();
        Assert.True(await first);
        Assert.False(second.IsCompleted);
    }

    [Fact]
    public async Task In_a_congested_queue_events_keep_their_order_and_alternate_with_calls()
    {
        var clock = new SimClock();
        var gate = new Gate(1, 100, clock);
        Assert.True(gate.TryEnter());
        var order = new List<string>();
        var waiting = new List<Task>();
        for (var i = 0; i < 4; i++)
        {
            waiting.Add(NoteAsync("call " + i, gate.EnterAsync(default)));
            waiting.Add(NoteAsync("event " + i, gate.EnterTriggeredAsync(default)));
        }

        // First in, first out, as long as the calls have not waited too long.
        await NextAsync(2);
        Assert.Equal(["call 0", "event 0"], order);
        clock.TryAdvance(clock.Elapsed + Gate.LifoThreshold + TimeSpan.FromMilliseconds(1));
        await NextAsync(6);
        Assert.Equal(["call 3", "call 2", "call 1"], order[2..].Where(o => o[0] == 'c'));
        Assert.Equal(["event 1", "event 2", "event 3"], order[2..].Where(o => o[0] == 'e'));
        Assert.All(
            order[2..].Zip(order[3..]),
            pair => Assert.NotEqual(pair.First[0], pair.Second[0])
        );

        async Task NextAsync(int count)
        {
            for (var i = 0; i < count; i++)
            {
                var before = order.Count;
                gate.Exit();
                while (Volatile.Read(ref before) == order.Count)
                {
                    await Task.WhenAny(waiting);
                    waiting.RemoveAll(task => task.IsCompleted);
                }
            }
        }

        async Task NoteAsync(string who, ValueTask<bool> entering)
        {
            Assert.True(await entering);
            lock (order)
            {
                order.Add(who);
            }
        }
    }

    [Fact]
    public async Task The_gate_rejects_a_call_when_its_queue_is_full()
    {
        var gate = new Gate(1, 2);
        Assert.True(gate.TryEnter());
        _ = gate.EnterAsync(default).AsTask();
        _ = gate.EnterAsync(default).AsTask();

        Assert.False(await gate.EnterAsync(default));
    }

    [Fact]
    public async Task A_gate_without_a_queue_rejects_calls_over_the_concurrency_limit()
    {
        var gate = new Gate(1, 0);

        Assert.True(await gate.EnterAsync(default));
        Assert.False(await gate.EnterAsync(default));
    }

    [Fact]
    public async Task A_cancelled_waiter_leaves_the_queue_and_takes_no_slot()
    {
        var gate = new Gate(1, 1);
        Assert.True(gate.TryEnter());
        using var impatience = new CancellationTokenSource();
        var impatient = gate.EnterAsync(impatience.Token).AsTask();
        Assert.False(await gate.EnterAsync(default));

        await impatience.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => impatient);
        var patient = gate.EnterAsync(default).AsTask();
        gate.Exit();

        Assert.True(await patient);
        Assert.Equal((1, 0), (gate.Active, gate.Waiting));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(7)]
    public async Task Concurrent_callers_all_enter_without_exceeding_the_limit(int concurrency)
    {
        var gate = new Gate(concurrency, int.MaxValue);
        var inside = 0;
        var most = 0;
        var entered = 0;
        await Parallel.ForAsync(
            0,
            16,
            async (worker, ct) =>
            {
                var random = new Random(worker);
                for (var i = 0; i < 2_000; i++)
                {
                    if (!gate.TryEnter() && !await gate.EnterAsync(ct))
                    {
                        throw new InvalidOperationException("refused");
                    }

                    var now = Interlocked.Increment(ref inside);
                    InterlockedMax(ref most, now);
                    Interlocked.Increment(ref entered);
                    if (random.Next(4) == 0)
                    {
                        await Task.Yield();
                    }

                    Interlocked.Decrement(ref inside);
                    gate.Exit();
                }
            }
        );

        Assert.InRange(most, 1, concurrency);
        Assert.Equal(32_000, entered);
        Assert.Equal((0, 0), (gate.Active, gate.Waiting));
    }

    [Fact]
    public async Task Concurrent_cancellations_leak_no_slots()
    {
        var gate = new Gate(2, int.MaxValue);
        await Parallel.ForAsync(
            0,
            8,
            async (worker, _) =>
            {
                var random = new Random(worker);
                for (var i = 0; i < 1_000; i++)
                {
                    using var impatience = new CancellationTokenSource();
                    var entering = gate.EnterAsync(impatience.Token).AsTask();
                    if (random.Next(2) == 0)
                    {
                        await impatience.CancelAsync();
                    }

                    try
                    {
                        Assert.True(await entering);
                        await Task.Yield();
                        gate.Exit();
                    }
                    catch (OperationCanceledException)
                    {
                        // The canceled call has released its place in the queue.
                    }
                }
            }
        );

        Assert.Equal((0, 0), (gate.Active, gate.Waiting));
        Assert.True(gate.TryEnter());
    }

    private static void InterlockedMax(ref int most, int value)
    {
        var seen = Volatile.Read(ref most);
        while (value > seen)
        {
            seen = Interlocked.CompareExchange(ref most, value, seen);
        }
    }
}
