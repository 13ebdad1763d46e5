using Microsoft.Extensions.Time.Testing;
using Waverless.Invocations;
using Waverless.Wasm.Engine;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components.Async;

public sealed class WaitingSlotsTests
{
    [Theory]
    [InlineData(16, 4)]
    [InlineData(1_000, WaitingSlots.PooledMax)]
    public void Guests_beyond_a_share_of_the_pool_run_outside_it(int instances, int share)
    {
        var slots = new WaitingSlots(instances, new(instances, PoolPlan.SlotBytesFull));
        var unpooled = instances + WaitingSlots.UnqueuedMax;

        var places = Enumerable
            .Range(0, share + unpooled)
            .Select(_ => slots.Place(memories: 1))
            .ToList();

        Assert.Equal([.. Enumerable.Repeat(true, share), .. new bool[unpooled]], places);
        Assert.Throws<GuestFaultException>(() => slots.Place(memories: 1));
    }

    [Fact]
    public async Task The_deadline_ends_a_guest_that_computes_outside_the_pool()
    {
        using var cancellation = new CancellationTokenSource();
        var isLast = false;
        var guest = new TestGuest
        {
            Outer = $"""
                (call $next (i32.const 0)) (loop (br_if 0 (i32.load (i32.const 0))))
                {TestGuest.Sleep(60_000)}
                """,
            Next = () => Model.WitValue.Record(isLast, 0, 0, 0),
        };
        await using var app = await guest.LoadAsync();
        var waiting = Enumerable
            .Range(0, WaitingSlots.PooledMax)
            .Select(_ => app.InvokeAsync("f", ct: cancellation.Token))
            .ToList();

        isLast = true;
        var result = await app.InvokeAsync("f", timeout: TimeSpan.FromMilliseconds(50));
        await cancellation.CancelAsync();

        Assert.Equal(InvocationStatus.TimedOut, result.Status);
        Assert.All(
            await Task.WhenAll(waiting),
            other => Assert.Equal(InvocationStatus.Cancelled, other.Status)
        );
    }

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public async Task Guests_beyond_the_limit_wait_for_a_slot_until_their_deadline(int memories)
    {
        const int Instances = 16;
        var time = new FakeTimeProvider();
        await using var app = await new TestGuest().LoadAsync(time);
        var slots = new WaitingSlots(Instances, PoolPlan.Unpooled);
        var call = app.Call("f", timeout: TimeSpan.FromSeconds(1));

        var entering = Enumerable
            .Range(0, (Instances / memories) + 2)
            .Select(_ => slots.EnterAsync(memories, call, time, default).AsTask())
            .ToList();
        Assert.Equal(Instances / memories, entering.Count(task => task.IsCompleted));
        slots.Exit(memories);
        Assert.Null(await entering[^2]);
        time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(InvocationStatus.Overloaded, (await entering[^1])?.Status);
    }
}
