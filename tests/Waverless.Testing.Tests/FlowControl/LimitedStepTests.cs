using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Waverless.Flow;
using Waverless.Testing.Workflows;
using Waverless.Workflows;

namespace Waverless.Testing.Flow;

public sealed class LimitedStepTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly StepOptions Limited = new() { Limits = [new("api")], Attempts = 1 };

    private readonly ConcurrentQueue<DateTimeOffset> _starts = [];
    private FlowHost? _flow;

    [FullRunFact]
    public async Task Many_waiting_workflows_use_the_rate_without_polling_or_blocking_others()
    {
        var count = 400;
        await using var flow = await StartAsync(limit => limit.PerKey(rate: 5), SendAsync);
        for (var i = 0; i < count; i++)
        {
            await flow.Workflows.StartAsync(
                FlowHost.Function,
                "",
                new WorkflowOptions { FairnessKey = "large" }
            );
        }

        await flow.Host.RunUntilIdleAsync();
        Assert.Equal("\"sent\"", await flow.ResultAsync(await flow.BeginAsync()));
        await flow.AdvanceAsync(count / 5 * 1.05 * Second);

        var starts = _starts.Order().Skip(1).ToList();
        Assert.Equal(count, starts.Count);
        Assert.All(
            starts.Zip(starts.Skip(5)),
            pair => Assert.True(pair.Second - pair.First >= Second)
        );
        Assert.InRange(flow.Host.Invocations.Count, count, 5 * count);
    }

    [Fact]
    public async Task Parallel_steps_of_several_workflows_keep_to_the_concurrency()
    {
        var running = 0;
        await using var flow = await StartAsync(
            limit => limit.Concurrency(2),
            async (context, _) =>
            {
                var seen = await Task.WhenAll(
                    Enumerable
                        .Range(0, 40)
                        .Select(_ =>
                            context.Step(
                                "send",
                                async () =>
                                {
                                    var together = Interlocked.Increment(ref running);
                                    await Task.Delay(1);
                                    Interlocked.Decrement(ref running);
                                    return together;
                                },
                                Limited
                            )
                        )
                );
                return $"{seen.Max() <= 2}";
            }
        );

        foreach (
            var id in await Task.WhenAll(flow.BeginAsync(), flow.BeginAsync(), flow.BeginAsync())
        )
        {
            Assert.Equal("\"True\"", await flow.ResultAsync(id));
        }
    }

    [Fact]
    public async Task A_waiting_step_names_its_limit_and_a_cancelled_one_takes_no_permit()
    {
        await using var flow = await StartAsync(limit => limit.Rate(1, 3_600 * Second), SendAsync);
        await flow.BeginAsync();
        var (cancelled, last) = (await flow.BeginAsync(), await flow.BeginAsync());
        Assert.Equal(
            ["step 'send', held back by the limit 'api'"],
            (await flow.FindAsync(last)).WaitsFor
        );

        await flow.Workflows.CancelAsync(FlowHost.Function, cancelled);
        await flow.Host.RunUntilIdleAsync();
        Assert.Equal(WorkflowState.Cancelled, (await flow.FindAsync(cancelled)).State);
        await flow.AdvanceAsync(4_000 * Second);

        Assert.Equal("\"sent\"", await flow.ResultAsync(last));
        Assert.Equal(2, _starts.Count);
    }

    [Fact]
    public async Task A_step_that_asks_for_a_later_retry_uses_no_attempt()
    {
        var runs = 0;
        await using var flow = await StartAsync(
            limit => limit.Concurrency(1),
            (context, _) =>
                context.Step(
                    "send",
                    () =>
                        ++runs < 4
                            ? throw new RetryLaterException(60 * Second)
                            : Task.FromResult("sent"),
                    Limited
                )
        );
        var id = await flow.BeginAsync();

        await flow.AdvanceAsync(150 * Second);
        Assert.Equal(3, runs);
        await flow.AdvanceAsync(60 * Second);

        Assert.Equal("\"sent\"", await flow.ResultAsync(id));
        Assert.All(
            (await flow.Workflows.ReadHistoryAsync(FlowHost.Function, id))!,
            step => Assert.Equal(0, step.FailedAttempts)
        );
    }

    [Fact]
    public async Task A_step_with_an_unknown_limit_fails_with_a_suggestion()
    {
        await using var flow = await StartAsync(
            limit => limit.Concurrency(1),
            async (context, _) =>
            {
                try
                {
                    return await context.Step(
                        "send",
                        () => Task.FromResult("sent"),
                        new() { Limits = [new("apy")] }
                    );
                }
                catch (StepFailedException failure)
                {
                    return failure.Message;
                }
            }
        );

        Assert.Contains(
            "Did you mean",
            await flow.ResultAsync(await flow.BeginAsync()),
            StringComparison.Ordinal
        );
        Assert.Throws<ArgumentException>(() => new StepOptions { Limits = [new("api", 0)] });
    }

    [Fact]
    [ExpectsLog(LogId.LimitUnusable)]
    public async Task A_step_that_costs_more_than_a_changed_limit_shows_in_health_until_the_reset()
    {
        await using var flow = await StartAsync(
            limit => limit.Concurrency(3),
            (context, _) =>
                context.Step(
                    "send",
                    () => Task.FromResult("sent"),
                    new() { Limits = [new("api", 3)] }
                )
        );
        var health = flow.Host.Services.GetRequiredService<HealthCheckService>();
        await flow.Host.Flow.ChangeLimitAsync("api", limit => limit with { Concurrency = 2 });
        var id = await flow.BeginAsync();

        await flow.AdvanceAsync(30 * Second);
        Assert.True(await IsReportedAsync());
        await flow.Host.Flow.ResetLimitAsync("api");
        await flow.Host.RunUntilIdleAsync();

        Assert.Equal("\"sent\"", await flow.ResultAsync(id));
        Assert.False(await IsReportedAsync());

        async Task<bool> IsReportedAsync() =>
            (await health.CheckHealthAsync()).Entries.Values.Any(entry =>
                $"{entry.Description}".Contains("costs 3", StringComparison.Ordinal)
            );
    }

    [Fact]
    [ExpectsLog(LogId.StepRetried)]
    public async Task A_step_that_ignores_its_timeout_keeps_its_slot_for_five_minutes()
    {
        var (runs, hangs) = (0, new TaskCompletionSource<string>());
        await using var flow = await StartAsync(
            limit => limit.Concurrency(1),
            (context, _) =>
                context.Step(
                    "send",
                    () => ++runs == 1 ? hangs.Task : Task.FromResult("sent"),
                    new() { Limits = [new("api")], Timeout = Second }
                )
        );
        await flow.Workflows.StartAsync(FlowHost.Function, "");
        await Eventually.HoldsAsync(() => runs == 1);

        await flow.AdvanceAsync(290 * Second);
        Assert.Equal(1, runs);
        await Eventually.HoldsAsync(async () =>
        {
            await flow.AdvanceAsync(20 * Second);
            return runs > 1;
        });
    }

    private Task<string> SendAsync(WorkflowContext context, string input) =>
        context.Step(
            "send",
            () =>
            {
                _starts.Enqueue(_flow!.Host.Time.GetUtcNow());
                return Task.FromResult($"sent{input}");
            },
            Limited
        );

    private async Task<FlowHost> StartAsync(
        Action<LimitBuilder> limit,
        Func<WorkflowContext, string, Task<string>> code
    ) => _flow = await FlowHost.StartAsync(code, waverless => waverless.AddLimit("api", limit));
}
