namespace Company.Tests;

public sealed class SeatTests
{
    [Fact]
    public async Task A_seat_is_reserved_for_15_minutes()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var host = await WaverlessTestHost.StartAsync<Program>(ct: ct);

        var first = await host.Invoke("seats/reserve", "A7", ct);
        var second = await host.Invoke("seats/reserve", "A7", ct);
        await host.AdvanceAsync(TimeSpan.FromMinutes(15), ct);
        var third = await host.Invoke("seats/reserve", "A7", ct);
        await host.RunUntilIdleAsync(ct);

        Assert.Equal("A7 is yours for 15 minutes", first.Text);
        Assert.Equal("A7 is taken", second.Text);
        Assert.Equal(first.Text, third.Text);
        Assert.Equal(2, host.Invocations.Of("seats/confirm").Count);
    }
}
