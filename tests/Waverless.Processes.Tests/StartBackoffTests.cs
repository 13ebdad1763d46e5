using Microsoft.Extensions.Time.Testing;
using Waverless.Processes.Instances;

namespace Waverless.Processes;

public sealed class StartBackoffTests
{
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void Pauses_double_up_to_half_a_minute()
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
    public void However_often_it_is_killed_a_process_that_works_is_back_soon()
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
