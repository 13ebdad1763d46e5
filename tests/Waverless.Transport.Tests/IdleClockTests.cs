namespace Waverless.Transport;

/// <summary>Measures the time since data was last received.</summary>
public sealed class IdleClockTests
{
    private readonly IdleClock _idle = new();

    [Fact]
    public void Idle_time_grows_with_each_tick_until_reset()
    {
        Assert.Equal(TransportNode.TickInterval, _idle.Tick());
        Assert.Equal(TransportNode.TickInterval * 2, _idle.Tick());

        _idle.Reset();

        Assert.Equal(TimeSpan.Zero, _idle.Tick());
        Assert.Equal(TransportNode.TickInterval, _idle.Tick());
    }

    [Fact]
    public async Task A_delayed_tick_adds_only_one_interval_of_idle_time()
    {
        _idle.Tick();
        await Task.Delay(TransportNode.TickInterval * 8);

        Assert.Equal(TransportNode.TickInterval * 2, _idle.Tick());
    }
}
