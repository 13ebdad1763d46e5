using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Flow;
using Waverless.Functions;
using Waverless.Jobs;
using Waverless.Runtime;
using Waverless.Timers;
using Waverless.Workflows;
using static System.TimeSpan;

namespace Waverless.Testing.Flow;

/// <summary>The states of timers and jobs beside pauses, limits and workflows.</summary>
[ExpectsLog(LogId.FunctionThrew, LogId.EventFailed)]
public sealed class LifecycleTests
{
    [Theory]
    [InlineData(MisfirePolicy.Last, "60 210 240 300")]
    [InlineData(MisfirePolicy.Skip, "60 240 300")]
    [InlineData(MisfirePolicy.All, "60 210 215 240 300")]
    [ExpectsLog(LogId.TimerRunsSkipped)]
    public async Task A_scheduled_workflow_waits_for_its_previous_run(
        MisfirePolicy policy,
        string expected
    )
    {
        var starts = new List<DateTimeOffset>();
        TimeProvider time = null!;
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddWorkflow(
                "a/sync",
                async (WorkflowContext flow, string _) =>
                {
                    var number = await flow.Step(
                        "begin",
                        () =>
                        {
                            starts.Add(time.GetUtcNow());
                            return Task.FromResult(starts.Count);
                        }
                    );
                    await flow.Sleep(FromMinutes(number == 1 ? 150 : 5));
                },
                f => f.Timer(FunctionTimer.Every(FromHours(1)) with { Misfire = policy })
            )
        );
        var began = (time = host.Time).GetUtcNow();

        await host.AdvanceAsync(FromMinutes(310));

        Assert.Equal(
            expected,
            string.Join(' ', starts.Select(at => Math.Round((at - began).TotalMinutes)))
        );
    }

    [Theory]
    [InlineData(false, 2)]
    [InlineData(true, 0)]
    [ExpectsLog(LogId.CircuitOpened)]
    public async Task An_open_circuit_holds_one_event_of_a_timer_until_its_deletion(
        bool deletes,
        int expected
    )
    {
        var (isDown, runs) = (true, 0);
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddLimit("api", l => l.CircuitBreaker(1, FromMinutes(55)))
                .AddFunction(
                    "a/poll",
                    (Shop shop) => isDown ? throw new IOException() : ++runs,
                    f => f.OnMessage().Limit("api").PartitionBy("name")
                )
        );
        var timers = host.Services.GetRequiredKeyedService<ITimers>("a");
        await timers.SetAsync(
            new NamedTimer("t", "poll", FunctionTimer.Every(FromMinutes(10))).WithText(
                """{"name":"acme"}"""
            )
        );
        await host.AdvanceAsync(FromMinutes(61));

        isDown = false;
        await timers.DeleteAsync(deletes ? "t" : "other");
        await host.AdvanceAsync(FromMinutes(8));

        Assert.Equal(expected, runs);
    }

    [Fact]
    public async Task A_paused_job_keeps_its_status_until_its_cancellation_frees_its_quota()
    {
        var runs = 0;
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddFunction("a/bill", () => ++runs, f => f.OnMessage().BacklogPerKey(1))
        );
        var (jobs, acme) = (
            host.Services.GetRequiredService<IJobs>(),
            new JobOptions { FairnessKey = "acme" }
        );
        await host.Flow.PauseAsync(FlowTarget.ForKey("acme"));
        var id = await jobs.EnqueueTextAsync("a/bill", "", acme);
        await host.AdvanceAsync(FromDays(400));

        Assert.True(await jobs.CancelAsync(id));
        await jobs.EnqueueTextAsync("a/bill", "", acme);
        await host.AdvanceAsync(FromDays(8));
        await host.Flow.ResumeAsync(FlowTarget.ForKey("acme"));
        await host.RunUntilIdleAsync();

        Assert.Equal(1, runs);
        Assert.Null(await jobs.FindAsync(id));
    }

    [Theory]
    [InlineData("throw", null)]
    [InlineData("throw", "parked")]
    [InlineData("refuse", null)]
    [ExpectsLog(LogId.DeadLetter, LogId.EventParked)]
    public async Task A_failed_job_runs_OnFailure_once(string how, string? key)
    {
        var alerts = new List<string>();
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddFunction(
                    "a/work",
                    (string text) =>
                        text == "throw"
                            ? throw new IOException()
                            : FunctionResponse.Problem(409, "no"),
                    f => f.OnMessage().Retry(2).OnPoison(PoisonPolicy.Park)
                )
                .AddFunction("a/alert", (string failure) => alerts.Add(failure), f => f.OnMessage())
        );
        var jobs = host.Services.GetRequiredService<IJobs>();

        var id = await jobs.EnqueueTextAsync(
            "a/work",
            how,
            new() { OnFailure = "alert", OrderingKey = key }
        );
        var failure = await Record.ExceptionAsync(() => host.AdvanceAsync(FromHours(1)));

        Assert.Equal(how == "throw", failure is FailedEventsException);
        Assert.Contains($"\"payload\":\"{how}\"", Assert.Single(alerts));
        Assert.True(await jobs.FindAsync(id) is { State: JobState.Failed, ContinuedBy: not null });
    }

    [DeepRunFact]
    [ExpectsLog(LogId.DeadLetter)]
    public async Task A_job_beyond_the_depth_limit_runs_OnFailure()
    {
        var alerts = 0;
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddFunction(
                    "a/loop",
                    async (FunctionContext context) =>
                        await context.EnqueueTextJobAsync(
                            "loop",
                            "",
                            new() { OnFailure = "alert" }
                        ),
                    f => f.OnMessage().Sends("loop").Sends("alert")
                )
                .AddFunction("a/alert", () => ++alerts, f => f.OnMessage())
        );

        await host.Services.GetRequiredService<IJobs>().EnqueueTextAsync("a/loop", "");
        await Assert.ThrowsAsync<FailedEventsException>(() => host.RunUntilIdleAsync());

        Assert.Equal(1, alerts);
    }

    [Fact]
    public async Task A_cancelled_job_that_ignores_its_token_keeps_its_key()
    {
        var log = new System.Collections.Concurrent.ConcurrentQueue<string>();
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddFunction(
                "a/work",
                async (string name, TimeProvider time) =>
                {
                    log.Enqueue($"+{name}");
                    await Task.Delay(FromSeconds(9), time);
                    log.Enqueue($"-{name}");
                },
                f => f.OnMessage()
            )
        );
        var jobs = host.Services.GetRequiredService<IJobs>();
        var id = await jobs.EnqueueTextAsync("a/work", "slow", new() { OrderingKey = "k" });
        await jobs.EnqueueTextAsync("a/work", "next", new() { OrderingKey = "k" });
        await host.AdvanceAsync(FromSeconds(1));

        await jobs.CancelAsync(id);
        await host.AdvanceAsync(FromMinutes(1));

        Assert.Equal(
            "+slow -slow +next -next Succeeded",
            $"{string.Join(' ', log)} {(await jobs.FindAsync(id))!.State}"
        );
    }

    [Fact]
    public async Task A_workflow_is_refused_as_a_job()
    {
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddWorkflow("a/flow", (WorkflowContext flow, string _) => flow.Sleep(FromDays(1)))
        );
        var jobs = host.Services.GetRequiredService<IJobs>();

        await Assert.ThrowsAsync<ArgumentException>(() =>
            jobs.EnqueueTextAsync("a/flow", "").AsTask()
        );
    }

    [Theory]
    [InlineData("a/order")]
    [InlineData("a/pay")]
    [InlineData("a/child")]
    [ExpectsLog(LogId.StepsRefused)]
    public async Task Cancelled_work_is_compensated_after_an_injected_crash(string payer)
    {
        var refunds = 0;
        TimeProvider time = null!;
        Task PayAsync() => Task.Delay(FromSeconds(4), time);
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddFunction("a/pay", () => PayAsync(), f => f.OnMessage())
                .AddWorkflow(
                    "a/child",
                    (WorkflowContext flow, string _) => flow.Step("pay", () => PayAsync())
                )
                .AddWorkflow(
                    "a/order",
                    async (WorkflowContext flow, string _) =>
                    {
                        await (
                            payer == "a/order"
                                ? flow.Step("pay", () => PayAsync())
                                : flow.Call(payer, "")
                        );
                        flow.OnFailure(() => flow.Step("refund", () => Task.FromResult(++refunds)));
                        await flow.Sleep(FromDays(1));
                    }
                )
        );
        time = host.Services.GetRequiredService<TimeProvider>();
        var workflows = host.Services.GetRequiredService<IWorkflows>();
        host.Faults.CrashBeforeCommit(payer);
        var id = await workflows.StartAsync("a/order", "");
        await host.AdvanceAsync(FromSeconds(1));

        await workflows.CancelAsync("a/order", id);
        await host.AdvanceAsync(FromMinutes(1));

        Assert.NotEqual(0, refunds);
    }

    public sealed record Shop(string Name);
}
