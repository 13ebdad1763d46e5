using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Waverless.Apps;
using Waverless.Hosting;
using Waverless.Kv;
using Waverless.Maintenance;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Waverless.Shared;

/// <summary>
/// Writes workflows in each kind of wait to a store, and continues them in another one.
/// </summary>
/// <remarks>
/// Committed samples contain histories of this code. Do not change the steps of a workflow. Add a workflow
/// instead, and continue it only if the store contains it.
/// </remarks>
internal sealed class WaitingWorkflows
{
    private const string Flow = "app/flow";
    private const string Changing = "app/changing";
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    // The results by id. "Begin" is the result of a step that has not run again.
    private static readonly Dictionary<string, string> Results = new(StringComparer.Ordinal)
    {
        ["ended"] = "Begin",
        ["event"] = "Begin late",
        ["timeout"] = "Begin none",
        ["sleep"] = "Begin early none",
        ["call"] = "Begin 1",
        ["parent"] = "Begin Begin late",
        ["retry"] = "Begin Continue",
        ["starting"] = "Begin Continue",
        ["running"] = "Begin early Continue none",
        ["continued"] = "Begin late",
        ["values"] = "Begin True",
    };

    private readonly Stage _stage;
    private int _blocked;
    private IServiceProvider _services = null!;

    private WaitingWorkflows(Stage stage) => _stage = stage;

    private enum Stage
    {
        /// <summary>Starts the workflows.</summary>
        Begin,

        /// <summary>Runs with code that does not match the history of one workflow.</summary>
        Change,

        /// <summary>Runs two days later with the first code.</summary>
        Continue,
    }

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private IWorkflows Workflows => _services.GetRequiredService<IWorkflows>();

    /// <summary>Writes the workflows, and stops the host while they wait.</summary>
    /// <param name="store">Selects the store.</param>
    /// <param name="meanwhile">Runs while the workflows wait. Null for nothing.</param>
    public static async Task WriteAsync(
        Action<IWaverlessBuilder> store,
        Func<IServiceProvider, Task>? meanwhile = null
    )
    {
        NodeLog.Expect(LogId.StepRetried, LogId.WorkflowStuck);
        await RunAsync(Stage.Begin, store, flows => flows.BeginAsync());
        await RunAsync(
            Stage.Change,
            store,
            async flows =>
            {
                await flows.DivergeAsync();
                await (meanwhile?.Invoke(flows._services) ?? Task.CompletedTask);
            }
        );
    }

    /// <summary>Continues the workflows, and checks their results and effects.</summary>
    public static Task ContinueAsync(Action<IWaverlessBuilder> store) =>
        RunAsync(Stage.Continue, store, flows => flows.EndAsync());

    private static async Task RunAsync(
        Stage stage,
        Action<IWaverlessBuilder> store,
        Func<WaitingWorkflows, Task> test
    )
    {
        var flows = new WaitingWorkflows(stage);
        var now = stage == Stage.Continue ? Start + (2 * Day) : Start.AddMinutes((int)stage * 10);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<TimeProvider>(new ShiftedClock(now));
        builder.Services.AddWaverless(waverless =>
        {
            store(waverless.Configure(options => options.DrainTimeout = TimeSpan.FromSeconds(0.1)));
            flows.AddTo(waverless);
        });
        var host = builder.Build();
        await using var disposal = (IAsyncDisposable)host;
        flows._services = host.Services;
        await host.StartAsync(Ct);
        await test(flows);
        await host.StopAsync(Ct);
    }

    private async Task BeginAsync()
    {
        foreach (var id in Results.Keys.Append("cancel"))
        {
            await Workflows.StartAsync(Flow, id, new WorkflowOptions { Id = id }, Ct);
        }

        await Workflows.StartAsync(Changing, "", new WorkflowOptions { Id = "changed" }, Ct);
        await RaiseAsync("sleep", "early");
        await RaiseAsync("running", "early");
        await UntilAsync("ended", workflow => workflow.HasEnded);
        await UntilAsync("continued", workflow => workflow.Continuations == 1);
        await UntilAsync("changed", workflow => WaitsFor(workflow, "'go'"), Changing);
        foreach (var id in new[] { "event", await ChildAsync(), "continued", "values", "cancel" })
        {
            await UntilAsync(id, workflow => WaitsFor(workflow, "'go'"));
        }

        await UntilAsync("timeout", workflow => WaitsFor(workflow, "'never'"));
        await UntilAsync("sleep", workflow => WaitsFor(workflow, "pause"));
        await UntilAsync("retry", workflow => WaitsFor(workflow, "'flaky'"));
        await BlockedAsync();
    }

    private async Task DivergeAsync()
    {
        await RaiseAsync("changed", "kept", Changing);
        await UntilAsync("changed", flow => flow.State == WorkflowState.NeedsAttention, Changing);
        await BlockedAsync();
    }

    private async Task EndAsync()
    {
        // A restored node begins with paused triggers.
        await _services.GetRequiredService<ITriggerSwitch>().ResumeAsync(Ct);
        Assert.True(await Workflows.CancelAsync(Flow, "cancel", Ct));
        foreach (var id in new[] { "event", await ChildAsync(), "continued", "values" })
        {
            await RaiseAsync(id, "late");
        }

        foreach (var (id, result) in Results)
        {
            await ExpectAsync(Flow, id, result);
        }

        // The node compares the code with the history again, and finds that they match.
        await ExpectAsync(Changing, "changed", "Begin kept");
        var cancelled = await UntilAsync("cancel", workflow => workflow.HasEnded);
        Assert.Equal(WorkflowState.Cancelled, cancelled.State);
        var store = _services.GetRequiredKeyedService<IKvStore>("other");
        Assert.Equal("1", await store.GetTextAsync("count_undone", Ct));
        Assert.Equal("1", await store.GetTextAsync("count_slow", Ct));

        var steps = await Workflows.ReadHistoryAsync(Flow, "retry", Ct);
        Assert.Equal(1, Assert.Single(steps!, step => step.Name == "flaky").FailedAttempts);
    }

    private void AddTo(IWaverlessBuilder waverless) =>
        waverless
            .AddWorkflow<string, string>(
                Flow,
                RunAsync,
                f => f.Retry(first: Day / 24, longest: Day / 24, jitter: RetryJitter.None)
            )
            .AddWorkflow<string, string>(Changing, ChangingAsync)
            .AddFunction(
                "other/count",
                CountAsync,
                f => f.OnMessage().Reads("count_{}").Writes("count_{}")
            );

    private async Task<string> RunAsync(WorkflowContext flow, string kind)
    {
        var first = await flow.Step("first", () => Task.FromResult(_stage.ToString()));
        switch (kind)
        {
            case "ended":
                return first;
            case "event":
                return $"{first} {await WaitAsync(flow, "go", 30 * Day)}";
            case "timeout":
                return $"{first} {await WaitAsync(flow, "never", Day)}";
            case "sleep":
                await flow.Sleep(Day);
                return $"{first} {await WaitAsync(flow, "go", Day)} {await RepeatedAsync(flow)}";
            case "call":
                return $"{first} {await flow.Call<int>("other/count", "slow")}";
            case "parent":
                return $"{first} {await flow.Call<string>(Flow, "event")}";
            case "retry":
                return $"{first} {await flow.Step("flaky", FailBeforeContinue)}";
            case "starting":
                return $"{first} {await flow.Step("long", BlockAsync)}";
            case "running":
                var data = await WaitAsync(flow, "go", null);
                return $"{first} {data} {await flow.Step("long", BlockAsync)} {await RepeatedAsync(flow)}";
            case "continued":
                flow.ContinueAsNew("event");
                return "";
            case "values":
                // A later version must return the same values when the code runs again.
                var values =
                    $"{flow.NewGuid()} {flow.Random.Next()} {flow.Now:O} "
                    + $"{flow.Changed("a")} {flow.Version(2)}";
                var recorded = await flow.Step("values", () => Task.FromResult(values));
                await flow.WaitForEvent("go");
                return $"{first} {recorded == values}";
            default:
                flow.OnFailure(() => flow.Call("other/count", "undone"));
                await flow.WaitForEvent("go");
                return "";
        }
    }

    private async Task<string> ChangingAsync(WorkflowContext flow, string input)
    {
        var name = _stage == Stage.Change ? "renamed" : "first";
        var first = await flow.Step(name, () => Task.FromResult(_stage.ToString()));
        return $"{first} {await WaitAsync(flow, "go", null)}";
    }

    private async Task<int> CountAsync(string name, FunctionContext context)
    {
        var count = await context.GetJsonAsync<int>($"count_{name}") + 1;
        await context.SetJsonAsync($"count_{name}", count);
        await BlockAsync(context.CancellationToken);
        return count;
    }

    private Task<string> FailBeforeContinue() =>
        _stage == Stage.Continue ? Task.FromResult("Continue") : throw new IOException("not yet");

    /// <summary>Runs until the host stops, except in the last stage.</summary>
    private async Task<string> BlockAsync(CancellationToken ct)
    {
        if (_stage != Stage.Continue)
        {
            Interlocked.Increment(ref _blocked);
            await Task.Delay(Timeout.InfiniteTimeSpan, ct);
        }

        return _stage.ToString();
    }

    private static async Task<string> WaitAsync(
        WorkflowContext flow,
        string name,
        TimeSpan? time
    ) => await flow.WaitForEvent<string>(name, time) ?? "none";

    /// <summary>Returns "none" unless the workflow has received its event twice.</summary>
    private static Task<string> RepeatedAsync(WorkflowContext flow) =>
        WaitAsync(flow, "go", TimeSpan.FromMilliseconds(1));

    private static bool WaitsFor(Workflow workflow, string text) =>
        workflow.WaitsFor.Any(wait => wait.Contains(text, StringComparison.Ordinal));

    private async Task<string> ChildAsync()
    {
        await UntilAsync("parent", workflow => WaitsFor(workflow, "call"));
        var steps = await Workflows.ReadHistoryAsync(Flow, "parent", Ct);
        return Assert.Single(steps!, step => step.Child is not null).Child!;
    }

    private Task BlockedAsync() =>
        Eventually.HoldsAsync(
            () => Volatile.Read(ref _blocked) >= 3,
            expected: "two steps and a call are running"
        );

    private async Task RaiseAsync(string id, string data, string function = Flow) =>
        Assert.True(await Workflows.RaiseEventAsync(function, id, "go", data, Ct), id);

    private async Task ExpectAsync(string function, string id, string result)
    {
        var ended = await UntilAsync(id, workflow => workflow.HasEnded, function);
        Assert.Equal(
            (id, WorkflowState.Succeeded, null, $"\"{result}\""),
            (id, ended.State, ended.Error, ended.Result?.Text)
        );
    }

    private async Task<Workflow> UntilAsync(
        string id,
        Func<Workflow, bool> condition,
        string function = Flow
    )
    {
        Workflow? found = null;
        await Eventually.HoldsAsync(
            async () =>
                (found = await Workflows.FindAsync(function, id, Ct)) is not null
                && condition(found),
            expected: $"the workflow '{id}' reaches its next state"
        );
        return found!;
    }

    /// <summary>A clock that runs normally from a given time.</summary>
    private sealed class ShiftedClock(DateTimeOffset now) : TimeProvider
    {
        private readonly TimeSpan _shift = now - System.GetUtcNow();

        public override DateTimeOffset GetUtcNow() => System.GetUtcNow() + _shift;
    }
}
