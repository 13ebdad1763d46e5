using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Concurrency;
using Waverless.Hosting.Connectors;

namespace Waverless.Hosting;

public sealed class SourceHealthTests
{
    private readonly Clock _clock = new();
    private readonly BackgroundHealth _health;
    private readonly SourceHealth _source;

    public SourceHealthTests()
    {
        _health = new(_clock, NullLogger.Instance);
        _source = new(_health, "in", _clock);
    }

    [Fact]
    public void A_source_that_fails_after_each_connection_is_failing_until_a_run_lasts()
    {
        FailRepeatedly(worksFor: TimeSpan.Zero);

        Work(SourceHealth.LastingRun - TimeSpan.FromSeconds(1));
        Assert.Equal("closed", Assert.Single(_health.Failing).Reason);

        Work(TimeSpan.FromSeconds(1));
        Assert.Empty(_health.Failing);
    }

    [Fact]
    public void Failures_between_lasting_runs_do_not_add_up()
    {
        FailRepeatedly(worksFor: SourceHealth.LastingRun);

        Assert.Empty(_health.Failing);
    }

    [Fact]
    public void An_outage_ends_with_the_first_connection()
    {
        Work(TimeSpan.Zero);
        FailRepeatedly(worksFor: null);
        Assert.Single(_health.Failing);

        _source.Succeed();

        Assert.Empty(_health.Failing);
    }

    [Fact]
    public void A_pause_ends_the_failure()
    {
        FailRepeatedly(worksFor: TimeSpan.Zero);

        _source.Hold();

        Assert.Empty(_health.Failing);
    }

    private void Work(TimeSpan duration)
    {
        _source.Succeed();
        _clock.Now += duration;
        _source.Continue();
    }

    private void FailRepeatedly(TimeSpan? worksFor)
    {
        for (var run = 0; run < BackgroundHealth.FailuresMin; run++)
        {
            _clock.Now += BackgroundHealth.ReportDelay;
            if (worksFor is { } duration)
            {
                Work(duration);
            }

            _source.Fail("closed");
        }
    }

    private sealed class Clock : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;
    }
}
