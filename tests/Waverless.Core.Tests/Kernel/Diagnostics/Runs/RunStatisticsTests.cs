using Microsoft.Extensions.Time.Testing;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Simulation;

namespace Waverless.Diagnostics.Runs;

/// <summary>Ended invocations are counted by function and time.</summary>
public sealed class RunStatisticsTests
{
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UnixEpoch.AddYears(50));
    private readonly RunStatistics _runs;

    public RunStatisticsTests() => _runs = new RunStatistics(_time);

    [Fact]
    public void Recent_counts_per_function_expire_after_a_minute_and_totals_remain()
    {
        var (one, other) = (Function("one"), Function("other"));
        Run(one, 90, ms: 1);
        Run(one, 10, ms: 100, hasFailed: true);
        Run(other, 5, ms: 1, wasCold: true);

        var minute = _runs.Window([one.Address]).Sum;
        Assert.Equal((100, 10, 0), (minute.Invocations, minute.Failures, minute.ColdStarts));
        Assert.InRange(minute.QuantileMs(0.5), 0.85, 1.15);
        Assert.InRange(minute.QuantileMs(0.99), 85, 115);
        Assert.Equal((105, 5), (_runs.Window().Sum.Invocations, _runs.Window().Sum.ColdStarts));

        _time.Advance(TimeSpan.FromSeconds(45));
        Run(one, 1, ms: 1);
        Assert.Equal(101, _runs.Window([one.Address]).Sum.Invocations);

        _time.Advance(TimeSpan.FromSeconds(20));
        Assert.Equal(1, _runs.Window([one.Address]).Sum.Invocations);
        Assert.Equal(
            (101, 10),
            (_runs.Total(one.Address).Invocations, _runs.Total(one.Address).Failures)
        );
    }

    [Fact]
    public void The_rate_is_correct_when_the_uptime_is_under_a_minute()
    {
        _time.Advance(TimeSpan.FromSeconds(20));
        Run(Function("f"), 200, ms: 1);
        Assert.Equal(10, _runs.Window().RatePerSecond);
    }

    [Fact]
    public void The_time_series_has_short_steps_for_an_hour_and_long_steps_for_a_day()
    {
        var function = Function("f");
        var start = _time.GetUtcNow().ToUnixTimeSeconds();
        for (var i = 0; i < 26 * 360; i++)
        {
            Run(function, 2, ms: 1);
            _time.Advance(TimeSpan.FromSeconds(RunLimits.StepSeconds));
        }

        var steps = _runs.GetTimeSeries(start, inLongSteps: false);
        Assert.Equal(RunLimits.StepRetentionSeconds / RunLimits.StepSeconds, steps.Count);
        Assert.All(steps, step => Assert.Equal(2, step.Counts.Invocations));
        var long_ = _runs.GetTimeSeries(
            start,
            inLongSteps: true,
            address => address == function.Address
        );
        Assert.InRange(long_.Count, 288, 289);
        Assert.All(long_, step => Assert.Equal(60, step.Counts.Invocations));
    }

    [Fact]
    public void The_busiest_functions_get_a_time_series_when_the_limit_is_reached()
    {
        var idle = Enumerable
            .Range(0, RunLimits.TimeSeriesMax)
            .Select(i => Function("idle" + i))
            .ToList();
        idle.ForEach(function => Run(function, 1, ms: 1));
        _time.Advance(TimeSpan.FromSeconds(RunLimits.StepSeconds));
        var busy = Function("busy");
        Run(busy, 50, ms: 1);
        _time.Advance(TimeSpan.FromSeconds(RunLimits.StepSeconds));

        Assert.Equal(
            50,
            Assert.Single(_runs.GetTimeSeries(0, false, busy.Address.Equals)).Counts.Invocations
        );
        var others = _runs.GetTimeSeries(0, false, address => address != busy.Address);
        Assert.Equal(RunLimits.TimeSeriesMax - 1, others.Count);
    }

    [Fact]
    public void Functions_over_the_limit_count_only_toward_the_node_total()
    {
        for (var i = 0; i < RunLimits.FunctionsMax; i++)
        {
            Run(Function("f" + i), 1, ms: 1);
        }

        var late = Function("late");
        Run(late, 3, ms: 1);
        Assert.Equal(0, _runs.Window([late.Address]).Sum.Invocations);
        Assert.Equal(RunLimits.FunctionsMax + 3, _runs.Window().Sum.Invocations);
    }

    [Fact]
    public async Task Concurrent_invocations_are_all_counted()
    {
        var function = Function("f");
        await Task.WhenAll(
            Enumerable.Range(0, 4).Select(_ => Task.Run(() => Run(function, 50_000, ms: 1)))
        );
        Assert.Equal(200_000, _runs.Window().Sum.Invocations);
    }

    private static DeployedFunction Function(string name)
    {
        var runtime = new ScriptedRuntime();
        var app = new TestApp("app").Function(name, null, _ => Task.CompletedTask);
        var version = runtime.Version(app);
        var loaded = runtime.LoadAsync(version, CancellationToken.None).AsTask().Result;
        var deployed = new DeployedApp(
            version,
            new LoadedCode(loaded),
            _ => null,
            TimeProvider.System
        );
        return deployed.Functions[name];
    }

    private void Run(
        DeployedFunction function,
        int count,
        double ms,
        bool hasFailed = false,
        bool wasCold = false
    )
    {
        var result = hasFailed
            ? InvocationResult.Fail(InvocationStatus.Failed, "it did")
            : InvocationResult.Completed();
        var end = new InvocationEnd
        {
            Result = result,
            Function = function,
            Call = null!,
            At = _time.GetTimestamp(),
            Ticks = (long)(ms / 1_000 * _time.TimestampFrequency),
            Micros = ms * 1_000,
            IsCold = wasCold,
        };
        for (var i = 0; i < count; i++)
        {
            _runs.Ended(end);
        }
    }
}
