using Microsoft.Extensions.Time.Testing;
using Waverless.Invocations;
using Waverless.Wasm.Engine;

namespace Waverless.Wasm.Components.Async;

public sealed class WaitingSlotsTests
{
    [Theory]
    [InlineData(16, 12)]
    [InlineData(2_000, 2_000 - WaitingSlots.ReservedMax)]
    public async Task Guests_beyond_their_share_wait_for_a_slot_until_their_deadline(int instances, int share)
    {
        var time = new FakeTimeProvider();
        await using var app = await new TestGuest().LoadAsync(time);
        var slots = new WaitingSlots(instances);
        var call = app.Call("f", timeout: TimeSpan.FromSeconds(1));

        var entering = Enumerable.Range(0, share + 2).Select(_ => slots.EnterAsync(call, time, default).AsTask()).ToList();
        Assert.Equal(share, entering.Count(task => task.IsCompleted));
        slots.Exit();
        Assert.Null(await entering[^2]);
        time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(InvocationStatus.Overloaded, (await entering[^1])?.Status);
    }
}
