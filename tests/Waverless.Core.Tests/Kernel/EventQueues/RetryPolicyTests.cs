using Waverless.Apps;

namespace Waverless.Events;

public sealed class RetryPolicyTests
{
    [Fact]
    public void Retry_delays_double_up_to_the_maximum_and_jitter_removes_at_most_half()
    {
        var policy = Policy(20, 0.1, 2);
        for (var failed = 1; failed < 20; failed++)
        {
            var ceiling = Math.Min(0.1 * Math.Pow(2, failed - 1), 2);
            Assert.InRange(
                policy
                    .GetDelay(failed, FunctionRetry.Default, ErrorClass.Failed)!
                    .Value.TotalSeconds,
                ceiling / 2,
                ceiling
            );
        }
    }

    [Fact]
    public void GetDelay_returns_null_after_the_last_attempt()
    {
        var policy = Policy(5, 0.1, 30);

        Assert.NotNull(policy.GetDelay(4, FunctionRetry.Default, ErrorClass.Failed));
        Assert.Null(policy.GetDelay(5, FunctionRetry.Default, ErrorClass.Failed));
        Assert.Null(policy.GetDelay(6, FunctionRetry.Default, ErrorClass.Failed));
    }

    [Fact]
    public void Fourteen_attempts_with_backoff_outlast_an_outage_of_five_minutes()
    {
        const int Attempts = 14;
        var policy = Policy(Attempts, 0.1, 300);
        var pauses = 0.0;
        for (var failed = 1; failed < Attempts; failed++)
        {
            var pause = policy.GetDelay(failed, FunctionRetry.Default, ErrorClass.Failed)!.Value;
            pauses += pause.TotalSeconds;
        }

        Assert.InRange(pauses, 300, 720);
    }

    [Fact]
    public void A_function_that_sets_only_its_attempts_has_delays_of_at_most_30_seconds()
    {
        var policy = Policy(14, 0.1, 300);
        var retry = new FunctionRetry { Always = new() { Attempts = 50 } };

        Assert.InRange(policy.GetDelay(40, retry, ErrorClass.Failed)!.Value.TotalSeconds, 15, 30);
    }

    [Fact]
    public void Large_settings_do_not_overflow()
    {
        var policy = Policy(int.MaxValue, TimeSpan.FromDays(300).TotalSeconds, 86_400);

        Assert.InRange(
            policy
                .GetDelay(1_000_000, FunctionRetry.Default, ErrorClass.Failed)!
                .Value.TotalSeconds,
            43_200,
            86_400
        );
    }

    private static RetryPolicy Policy(int attempts, double first, double longest) =>
        new(attempts, TimeSpan.FromSeconds(first), TimeSpan.FromSeconds(longest), new Random(1));
}
