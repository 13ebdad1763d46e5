using System.Collections.Concurrent;

namespace Waverless.Hosting.Threads;

/// <summary>Timers with their own thread.</summary>
public sealed class PreciseTimeProviderTests : IDisposable
{
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan Never = Timeout.InfiniteTimeSpan;
    private static readonly TimeSpan PatienceMax = TimeSpan.FromSeconds(30);
    private readonly PreciseTimeProvider _clock = new();
    private readonly BlockingCollection<string> _fired = [];

    public void Dispose()
    {
        _clock.Dispose();
        _fired.Dispose();
    }

    private ITimer Create(string name, TimeSpan wait, TimeSpan? period = null) =>
        _clock.CreateTimer(_ => _fired.Add(name), null, wait, period ?? Never);

    private string Next()
    {
        Assert.True(_fired.TryTake(out var name, PatienceMax), "No timer fired.");
        return name;
    }

    [Fact]
    public void A_timer_fires_once_and_not_before_its_due_time()
    {
        var began = _clock.GetTimestamp();
        using var timer = Create("one", Soon);
        Assert.Equal("one", Next());
        Assert.True(_clock.GetElapsedTime(began) >= Soon);
        Assert.Equal(0, _clock.ArmedCount);
        Assert.Empty(_fired);
    }

    [Fact]
    public void Timers_fire_by_due_time_regardless_of_creation_order()
    {
        using var late = Create("late", Soon * 10);
        using var early = Create("early", Soon);
        Assert.Equal("early", Next());
        Assert.Equal("late", Next());
    }

    [Fact]
    public void Timers_with_the_same_due_time_all_fire()
    {
        var timers = Enumerable
            .Range(0, 500)
            .Select(index => Create($"{index % 7}", TimeSpan.FromMilliseconds(index % 5)))
            .ToList();
        for (var index = 0; index < timers.Count; index++)
        {
            Next();
        }

        Assert.Empty(_fired);
        Assert.Equal(0, _clock.ArmedCount);
    }

    [Fact]
    public void Changing_a_timer_replaces_its_due_time()
    {
        using var timer = Create("changed", TimeSpan.FromHours(1));
        using var stopped = Create("stopped", Soon);
        Assert.True(stopped.Change(Never, Never));
        Assert.True(timer.Change(Soon * 2, Never));
        Assert.Equal("changed", Next());
        Assert.Equal(0, _clock.ArmedCount);
        Assert.Empty(_fired);
    }

    [Fact]
    public void A_periodic_timer_fires_until_disposed()
    {
        var timer = Create("again", TimeSpan.Zero, TimeSpan.FromMilliseconds(1));
        for (var times = 0; times < 5; times++)
        {
            Assert.Equal("again", Next());
        }

        timer.Dispose();
        Assert.Equal(0, _clock.ArmedCount);
        Assert.False(timer.Change(Soon, Never));
    }

    [Fact]
    public void Disposing_the_clock_disarms_all_timers()
    {
        using var timer = Create("none", TimeSpan.FromHours(1));
        _clock.Dispose();
        Assert.Equal(0, _clock.ArmedCount);
        Assert.False(timer.Change(TimeSpan.Zero, Never));
    }
}
