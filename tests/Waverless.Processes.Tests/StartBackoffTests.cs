using Microsoft.Extensions.Time.Testing;
using Waverless.Processes.Instances;

namespace Waverless.Processes;

public sealed class StartBackoffTests
{
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void The_delay_doubles_after_each_failure_up_to_30_seconds()
    {
        var backoff = new StartBackoff(_time);
        Assert.Equal(TimeSpan.Zero, backoff.Remaining);
        double[] expected = [0.1, 0.2, 0.4, 0.8, 1.6, 3.2, 6.4, 12.8, 25.6, 30, 30, 30];
        foreach (var seconds in expected)
        {
            backoff.Fail("it ended");
            Assert.Equal(seconds, backoff.Remaining.TotalSeconds, 6);
        }

        _time.Advance(TimeSpan.FromSeconds(30));
        Assert.Equal(TimeSpan.Zero, backoff.Remaining);
    }

    [Fact]
    public void Repeated_kills_of_a_healthy_process_do_not_increase_the_delay()
    {
        var backoff = new StartBackoff(_time);
        for (var kills = 0; kills < 20; kills++)
        {
            backoff.End("it was killed", wasSound: true);
            Assert.Equal(0.1, backoff.Remaining.TotalSeconds, 6);
        }

        backoff.End("it was killed", wasSound: false);
        Assert.Equal(0.2, backoff.Remaining.TotalSeconds, 6);
    }
}
