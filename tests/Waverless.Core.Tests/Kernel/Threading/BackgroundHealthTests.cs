using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Events;
using Waverless.Simulation;

namespace Waverless.Concurrency;

public sealed class BackgroundHealthTests
{
    private static readonly WorkKind Checkpoint = new(
        "checkpoint",
        "The checkpoint of",
        "The log grows."
    );
    private static readonly WorkKind IndexBuild = new(
        "index_build",
        "Indexing or migrating",
        "Queries fail."
    );

    private readonly SimClock _clock = new();
    private readonly BackgroundHealth _health;

    public BackgroundHealthTests() => _health = new BackgroundHealth(_clock, NullLogger.Instance);

    [Theory]
    [InlineData(2, 60, false)]
    [InlineData(50, 0.1, false)]
    [InlineData(3, 5, true)]
    public void Work_is_failing_after_three_failures_over_ten_seconds(
        int failures,
        double seconds,
        bool isFailing
    )
    {
        Fail("shop", failures, seconds);

        Assert.Equal(isFailing ? 1 : 0, _health.Failing.Count);
    }

    [Fact]
    public void A_success_clears_only_its_own_subject_and_restarts_the_count()
    {
        Fail("shop", 3, 5);
        Fail("bank", 4, 5);
        _health.Clear(Checkpoint, "shop");
        _health.Clear(QueueWork.Outbox, "bank");
        Fail("shop", 2, 20);

        var work = Assert.Single(_health.Failing);
        Assert.Equal(("The checkpoint of bank failed: No space.", 4), (work.Text, work.Failures));
    }

    [Fact]
    public void A_failure_report_expires_unless_the_work_was_given_up()
    {
        Fail("shop", 3, 5);
        _health.GiveUp(IndexBuild, "Order", "Invalid JSON");
        Assert.Equal(2, _health.Failing.Count);

        _clock.Advance(BackgroundHealth.ExpiryDelay);

        Assert.Equal(IndexBuild, Assert.Single(_health.Failing).Kind);
    }

    [Fact]
    public void An_observed_task_is_reported_on_failure_but_not_on_cancellation()
    {
        _health.Observe(Task.FromCanceled(new CancellationToken(canceled: true)), "timers");
        _health.Observe(Task.FromException(new InvalidOperationException("Broken.")), "locks");

        Assert.Equal(
            "A background task for locks failed: Broken.",
            Assert.Single(_health.Failing).Text
        );
    }

    private void Fail(string subject, int times, double seconds)
    {
        for (var i = 0; i < times; i++)
        {
            _health.Fail(Checkpoint, subject, "No space.");
            _clock.Advance(TimeSpan.FromSeconds(seconds));
        }
    }
}
