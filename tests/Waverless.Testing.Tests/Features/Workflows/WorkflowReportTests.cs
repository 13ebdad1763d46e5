using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Functions;
using Waverless.Hosting;
using Waverless.Jobs;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>The log entries and metrics of workflows, and failures that a retry cannot repair.</summary>
public sealed class WorkflowReportTests : IDisposable
{
    private readonly Entries _log = new();
    private readonly ConcurrentQueue<string> _measured = [];
    private readonly MeterListener _listener = new();

    [Fact]
    [ExpectsLog(LogId.StepRetried, LogId.WorkflowFailed)]
    public async Task A_failure_is_logged_with_its_stack_trace_and_counted()
    {
        await using var flow = await StartAsync(
            (context, _) => context.Step<string>("pay", () => throw new IOException("no bank"))
        );

        await flow.BeginAsync(id: "7");
        await flow.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.StartsWith("Step 'pay' of workflow '7' of app/flow", _log.Single(LogId.StepRetried));
        var failed = _log.Single(LogId.WorkflowFailed);
        Assert.StartsWith("Workflow '7' of app/flow failed: IOException: no bank", failed);
        Assert.Contains(nameof(WorkflowReportTests), failed);
        Assert.Equal(
            [
                .. Enumerable.Repeat("waverless.workflow.step.failures app flow 1", 3),
                "waverless.workflow.ended app flow Failed 1",
            ],
            _measured
        );
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.WorkflowFailed)]
    public async Task A_workflow_failure_is_reported_once_although_its_commit_is_retried()
    {
        await using var flow = await StartAsync((_, _) => throw new StepFailedException("no bank"));
        flow.Host.Faults.CrashBeforeCommit(FlowHost.Function, times: 2);

        await flow.BeginAsync();
        await flow.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Contains("no bank", _log.Single(LogId.WorkflowFailed));
        Assert.Equal(["waverless.workflow.ended app flow Failed 1"], _measured);
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowFailed)]
    public async Task A_cancellation_is_logged_only_if_a_compensation_fails()
    {
        await using var flow = await StartAsync(
            async (context, input) =>
            {
                context.OnFailure(() =>
                    input == "bad" ? throw new StepFailedException("no refund") : Task.CompletedTask
                );
                return (await context.WaitForEvent<string>("go"))!;
            }
        );

        await flow.Workflows.CancelAsync(FlowHost.Function, await flow.BeginAsync("good"));
        await flow.Workflows.CancelAsync(FlowHost.Function, await flow.BeginAsync("bad"));
        await flow.Host.RunUntilIdleAsync();

        Assert.Contains("no refund", _log.Single(LogId.WorkflowFailed));
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowStuck)]
    public async Task A_stuck_workflow_is_logged_once_and_shows_in_the_gauge()
    {
        await using var flow = await StartAsync(
            (context, _) => context.WaitForEvent<string>("go")!
        );
        var id = await flow.BeginAsync();

        flow.Code = (context, _) => context.WaitForEvent<string>("other")!;
        await flow.RaiseAsync(id, "go");
        await flow.RaiseAsync(id, "go");
        await flow.AdvanceAsync(TimeSpan.FromHours(3));
        await Eventually.HoldsAsync(() =>
        {
            _listener.RecordObservableInstruments();
            return !_measured.IsEmpty;
        });

        Assert.Contains("no longer matches the history", _log.Single(LogId.WorkflowStuck));
        Assert.Equal(["waverless.workflow.stuck app flow 1"], _measured);
    }

    [Fact]
    [ExpectsLog(LogId.StepRetried, LogId.WorkflowFailed)]
    public async Task Sensitive_values_are_masked_in_the_log()
    {
        await using var flow = await StartAsync(
            (context, _) => context.Call<string>("pay", new Card("4111-1111"))!,
            waverless =>
                waverless.AddWorkflow(
                    "app/pay",
                    (WorkflowContext context, Card card) =>
                        context.Step<string>(
                            "pay",
                            () => throw new IOException($"bad {card.Number}")
                        )
                )
        );

        await flow.BeginAsync();
        await flow.AdvanceAsync(TimeSpan.FromHours(1));

        Assert.Equal(2, _log.All.Count(entry => entry.Id == LogId.WorkflowFailed));
        Assert.All(_log.All, entry => Assert.DoesNotContain("4111-1111", entry.Text));
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 3)]
    [ExpectsLog(Faults.Functions)]
    public async Task An_exceeded_read_limit_is_retried_only_by_a_rule(bool hasRule, int attempts)
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless.AddFunction(
                "app/read",
                async (FunctionContext context) =>
                {
                    for (var key = 0; key < 17_000; key++)
                    {
                        await context.GetAsync($"row_{key:D1000}");
                    }

                    await context.SetTextAsync("row_0", "");
                },
                f =>
                {
                    f.OnMessage().Reads("row_{}").Writes("row_{}");
                    if (hasRule)
                    {
                        f.RetryOn(Events.ErrorClass.TooLarge, attempts: 3);
                    }
                }
            )
        );
        var jobs = host.Services.GetRequiredService<IJobs>();

        var id = await jobs.EnqueueTextAsync("app/read", "");
        await Assert.ThrowsAsync<FailedEventsException>(() =>
            host.AdvanceAsync(TimeSpan.FromHours(1))
        );

        var job = await jobs.FindAsync(id);
        Assert.Equal((JobState.Failed, attempts), (job!.State, job.Attempts));
    }

    [Theory]
    [InlineData(RunStart.Interrupting, false)]
    [InlineData(RunStart.Strict, true)]
    [InlineData(RunStart.Current, false)]
    [InlineData(RunStart.Current, true)]
    [ExpectsLog(LogId.EventsUnread, LogId.EventLate, LogId.EventFailed, LogId.DeadLetter)]
    public async Task Unread_and_late_events_are_reported_once(RunStart start, bool terminates)
    {
        await using var flow = await StartAsync(
            (context, _) => context.WaitForEvent<string>("go")!,
            waverless =>
                waverless.AddFunction(
                    "app/raise",
                    (FunctionContext context, string id) =>
                        context.RaiseWorkflowEventAsync("flow", id, "late"),
                    f => f.Rpc().Sends("flow")
                ),
            start: start
        );
        await flow.BeginAsync(id: "7");
        await flow.RaiseAsync("7", "typo");
        await flow.RaiseAsync("7", "typo");
        Assert.Equal(2, (await flow.FindAsync("7")).UnreadEvents["typo"]);

        await (
            terminates
                ? flow.Workflows.TerminateAsync(FlowHost.Function, "7")
                : flow.Workflows.RaiseEventAsync(FlowHost.Function, "7", "go", "")
        );
        await flow.Host.RunUntilIdleAsync().AllowUndeliveredEventsAsync();
        flow.Host.Faults.CrashBeforeCommit(FlowHost.Function);
        await flow.Host.Invoke("app/raise", "7");
        await flow.Host.Invoke("app/raise", "missing");
        await flow.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal("[typo, 2][late, 1]", string.Concat((await flow.FindAsync("7")).UnreadEvents));
        Assert.Contains("'typo' (2)", _log.Single(LogId.EventsUnread));
        Assert.Equal(2, _log.All.Count(entry => entry.Id == LogId.EventLate));
        Assert.Equal(
            "211",
            string.Concat(
                _measured
                    .Where(one => one.Contains("waverless.workflow.events.unread"))
                    .Select(one => one[^1])
            )
        );
    }

    public void Dispose()
    {
        _listener.Dispose();
        _log.Dispose();
    }

    private async Task<FlowHost> StartAsync(
        Func<WorkflowContext, string, Task<string>> code,
        Action<IWaverlessBuilder>? configure = null,
        RunStart start = RunStart.Current
    )
    {
        var flow = await FlowHost.StartAsync(
            code,
            configure + (waverless => waverless.Services.AddSingleton<ILoggerProvider>(_log)),
            start: start
        );
        var meters = flow.Host.Services.GetRequiredService<IMeterFactory>();
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter.Scope == meters && instrument.Name.Contains(".workflow."))
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _listener.SetMeasurementEventCallback<long>(
            (instrument, value, tags, _) =>
                _measured.Enqueue(
                    $"{instrument.Name} {string.Join(' ', tags.ToArray().Select(tag => tag.Value))} {value}"
                )
        );
        _listener.Start();
        return flow;
    }

    private sealed record Card([property: Sensitive] string Number);

    private sealed class Entries : TextLog
    {
        public ConcurrentQueue<(int Id, string Text)> All { get; } = [];

        public string Single(int id) => Assert.Single(All, entry => entry.Id == id).Text;

        protected override void Hear(LogLevel level, int id, string text, Exception? exception) =>
            All.Enqueue((id, text));
    }
}
