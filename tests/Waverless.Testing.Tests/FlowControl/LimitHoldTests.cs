using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Waverless.Flow;
using Waverless.Hosting;
using Waverless.Kv;
using Waverless.Testing.Workflows;
using Waverless.Workflows;

namespace Waverless.Testing.Flow;

public sealed class LimitHoldTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly ConcurrentQueue<string> _runs = [];
    private Func<string, Exception?> _failure = _ => null;

    [Theory]
    [InlineData(1, false)]
    [InlineData(3, true)]
    [ExpectsLog(LogId.FunctionThrew, LogId.EventFailed, LogId.CircuitOpened, LogId.EventParked)]
    public async Task A_poison_message_without_other_traffic_uses_its_attempts(
        int failures,
        bool perKey
    )
    {
        _failure = text => text == "a1" ? new IOException() : null;
        await using var host = await StartAsync(limit =>
            limit.CircuitBreaker(failures, Hour / 6, perKey)
        );
        await SendAsync(host, "a1", "a2");
        await host.AdvanceAsync(11 * Hour);
        Assert.Empty(_runs);

        await DropFailuresAsync(host, hours: 5);

        Assert.Equal(["a2"], _runs);
    }

    [Fact]
    [ExpectsLog(LogId.FunctionThrew, LogId.EventFailed, LogId.CircuitOpened)]
    public async Task An_outage_of_days_loses_nothing_and_a_resume_probes_at_once()
    {
        string[] texts = ["a1", "b1", "c1"];
        _failure = _ => new IOException();
        await using var host = await StartAsync(limit => limit.CircuitBreaker(3, 2 * Hour));
        await SendAsync(host, texts);
        await host.AdvanceAsync(50 * Hour);

        _failure = _ => null;
        await host.Flow.ResumeLimitAsync("api");
        await host.RunUntilIdleAsync();

        Assert.Equal(texts, _runs.Order());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_delay_for_one_key_holds_no_other_key(bool isDeclared)
    {
        _failure = text =>
            text == "a1" ? new RetryLaterException(Hour) { IsForKey = !isDeclared } : null;
        await using var host = await StartAsync(limit =>
            _ = isDeclared ? limit.PerKey(concurrency: 2) : limit.Concurrency(2)
        );
        await SendAsync(host, "a1");
        await host.Store("app").EnqueueTextAsync("send", "a2", new() { FairnessKey = "a" });
        await SendAsync(host, "b1");
        Assert.Equal(["b1"], _runs);

        _failure = _ => null;
        await host.AdvanceAsync(Hour);

        Assert.Equal(3, _runs.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_operator_ends_each_requested_delay(bool isLongRate)
    {
        await using var host = await StartAsync(limit =>
            _ = isLongRate ? limit.Rate(100, Hour) : limit.Concurrency(2)
        );
        for (var round = 0; round < 2; round++)
        {
            _runs.Clear();
            _failure = _ => new RetryLaterException(9 * Hour);
            await SendAsync(host, "a1", "a2", "b1");
            _failure = _ => null;
            await host.AdvanceAsync(Hour);
            Assert.Empty(_runs);

            await host.Flow.ResetLimitAsync("api");
            await host.AdvanceAsync(Hour / 60);
            Assert.Equal(3, _runs.Count);
            await host.Flow.ResumeLimitAsync("api");
            await host.AdvanceAsync(Hour / 60);
            Assert.Equal(3, _runs.Count);
        }

        await Assert.ThrowsAsync<ArgumentException>(() =>
            host.Flow.ResumeLimitAsync("none").AsTask()
        );
    }

    [Fact]
    [ExpectsLog(LogId.StepRetried, LogId.CircuitOpened)]
    public async Task A_poison_step_without_other_traffic_fails()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                try
                {
                    return await context.Step(
                        "send",
                        () => Task.FromException<string>(new IOException()),
                        new() { Limits = [new("api")] }
                    );
                }
                catch (StepFailedException)
                {
                    return "failed";
                }
            },
            w => w.AddLimit("api", limit => limit.CircuitBreaker(5, Hour))
        );
        var id = await flow.BeginAsync();

        await flow.AdvanceAsync(24 * Hour);

        Assert.Equal("\"failed\"", await flow.ResultAsync(id));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(9)]
    [ExpectsLog(LogId.FunctionThrew, LogId.EventFailed, LogId.CircuitOpened, LogId.EventParked)]
    public async Task One_success_exposes_a_group_of_poison_messages(int count)
    {
        _failure = text => text[1] == '1' ? new IOException() : null;
        await using var host = await StartAsync(limit => limit.CircuitBreaker(3, Hour / 2));
        var keys = "abcdefghi"[..count];
        await SendAsync(host, [.. keys.SelectMany(key => new[] { $"{key}1", $"{key}2" })]);
        await host.AdvanceAsync(14 * Hour);
        Assert.Empty(_runs);

        await host.Store("app").EnqueueTextAsync("send", "z2");
        await DropFailuresAsync(host, hours: 96);

        Assert.Equal($"{keys}z", string.Concat(_runs.Order().Select(text => text[0])));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public async Task A_step_waits_for_its_requested_delay_or_a_resume(bool isForKey, bool resumes)
    {
        var runs = 0;
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
                await context.Step(
                    "send",
                    () =>
                        Task.FromResult(
                            ++runs > 1
                                ? "sent"
                                : throw new RetryLaterException(Hour) { IsForKey = isForKey }
                        ),
                    new() { Limits = [new("api")] }
                ),
            w => w.AddLimit("api", limit => limit.Concurrency(2))
        );
        await flow.BeginAsync();
        await flow.AdvanceAsync(Hour / 2);
        Assert.Equal(1, runs);

        await (resumes ? flow.Host.Flow.ResumeLimitAsync("api") : default);
        await flow.AdvanceAsync(resumes ? TimeSpan.FromSeconds(1) : Hour / 2);

        Assert.Equal(2, runs);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(8, true)]
    [ExpectsLog(LogId.TooManyKeys)]
    public async Task A_key_passes_a_backlog_only_within_FairKeysMax(int keysMax, bool passes)
    {
        await using var host = await WaverlessTestHost.StartAsync(w =>
        {
            w.Services.Configure<WaverlessOptions>(options => options.FairKeysMax = keysMax);
            w.AddFunction(
                "app/send",
                (string text) => _runs.Enqueue(text),
                f => f.OnMessage().Concurrency(1)
            );
        });
        await host.Flow.PauseAsync(FlowTarget.ForApp("app"));
        foreach (var key in Enumerable.Repeat("a", 600).Append("b"))
        {
            await host.Store("app").EnqueueTextAsync("send", key, new() { FairnessKey = key });
        }

        await host.Flow.ResumeAsync(FlowTarget.ForApp("app"));
        await host.RunUntilIdleAsync();

        Assert.Equal((601, passes), (_runs.Count, _runs.Take(300).Contains("b")));
    }

    [Fact]
    [ExpectsLog(LogId.FunctionThrew, LogId.EventFailed, LogId.CircuitOpened, LogId.EventParked)]
    public async Task Poison_messages_without_any_success_are_reported_and_use_their_attempts()
    {
        _failure = text => text[1] == '1' ? new IOException() : null;
        await using var host = await StartAsync(limit => limit.CircuitBreaker(3, 2 * Hour));
        var health = host.Services.GetRequiredService<HealthCheckService>();
        await SendAsync(host, "a1", "a2", "b1", "b2", "c1", "c2", "d1", "d2");
        await host.AdvanceAsync(71 * Hour);
        Assert.Empty(_runs);
        Assert.Contains(
            "circuit of the limit api",
            (await health.CheckHealthAsync()).Entries["waverless-ready"].Description,
            StringComparison.Ordinal
        );

        await DropFailuresAsync(host, hours: 96);

        Assert.Equal(["a2", "b2", "c2", "d2"], _runs.Order());
        Assert.Equal(HealthStatus.Healthy, (await health.CheckHealthAsync()).Status);
    }

    /// <summary>Advances the clock, and drops the parked messages after each hour.</summary>
    private static async Task DropFailuresAsync(WaverlessTestHost host, int hours)
    {
        var dropped = 0;
        for (var hour = 0; hour < hours; hour++)
        {
            try
            {
                await host.AdvanceAsync(Hour);
            }
            catch (FailedEventsException)
            {
                dropped += await host.DeadLetters.DropAllAsync(new() { Parked = true });
            }
        }

        Assert.NotEqual(0, dropped);
    }

    /// <summary>The first letter of a text is its fairness key and its ordering key.</summary>
    private static async Task SendAsync(WaverlessTestHost host, params string[] texts)
    {
        foreach (var text in texts)
        {
            await host.Store("app")
                .EnqueueTextAsync(
                    "send",
                    text,
                    new() { FairnessKey = text[..1], OrderingKey = text[..1] }
                );
            await host.AdvanceAsync(TimeSpan.FromSeconds(1));
        }
    }

    private Task<WaverlessTestHost> StartAsync(Action<LimitBuilder> limit) =>
        WaverlessTestHost.StartAsync(w =>
            w.AddLimit("api", limit)
                .AddFunction(
                    "app/send",
                    (string text) =>
                        _runs.Enqueue(_failure(text) is { } failure ? throw failure : text),
                    f => f.OnMessage().Limit("api").Retry(attempts: 3)
                )
        );
}
