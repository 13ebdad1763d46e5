namespace Waverless.Transport;

/// <summary>Measures the time since data was last received.</summary>
public sealed class IdleClockTests
{
    private readonly IdleClock _idle = new();

    [Fact]
    public void It_lasts_as_many_ticks_as_brought_nothing()
    {
        Assert.Equal(TransportNode.TickInterval, _idle.Tick());
        Assert.Equal(TransportNode.TickInterval * 2, _idle.Tick());

        _idle.Reset();

        Assert.Equal(TimeSpan.Zero, _idle.Tick());
        Assert.Equal(TransportNode.TickInterval, _idle.Tick());
    }

    [Fact]
    public async Task A_node_that_stood_still_has_not_listened()
    {
        _idle.Tick();
        await Task.Delay(TransportNode.TickInterval * 8);

        Assert.Equal(TransportNode.TickInterval * 2, _idle.Tick());
    }
}
