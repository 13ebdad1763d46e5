using Microsoft.Extensions.DependencyInjection;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>Workflows with long histories, which the node keeps in memory between their messages.</summary>
public sealed class LongWorkflowTests
{
    private int _runs;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [DeepRunFact]
    public async Task A_long_workflow_is_not_replayed_for_each_call()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                _runs++;
                var length = 0;
                for (var i = 0; i < 2_000; i++)
                {
                    length += (await context.Call<string>("upper", "ab"))!.Length;
                }

                return $"{length}";
            }
        );

        var id = await flow.BeginAsync();

        Assert.Equal("\"4000\"", await flow.ResultAsync(id));
        Assert.InRange(_runs, 1, 20);
        var steps = await flow.Workflows.ReadHistoryAsync(FlowHost.Function, id, Ct);
        Assert.Equal(2_001, steps!.Count(step => step.EndedAt is not null));
    }

    [Fact]
    public async Task Workflow_code_gets_new_scoped_services_after_a_wait()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                var service = context.Services.GetRequiredService<Scoped>();
                await FillAsync(context, "");
                await context.WaitForEvent("go");
                return await context.Step("use", () => Task.FromResult($"{service.IsDisposed}"));
            },
            waverless => waverless.Services.AddScoped<Scoped>()
        );
        var id = await flow.BeginAsync();

        await flow.RaiseAsync(id, "go");

        Assert.Equal("\"False\"", await flow.ResultAsync(id));
    }

    [Fact]
    public async Task Each_attempt_of_a_step_has_its_own_services()
    {
        var used = new List<Scoped>();
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                for (var i = 0; i < 2; i++)
                {
                    await context.Step(
                        "use",
                        async () =>
                        {
                            used.Add(context.Services.GetRequiredService<Scoped>());
                            await Task.Yield();
                            Assert.Same(used[^1], context.Services.GetRequiredService<Scoped>());
                        }
                    );
                }

                return "";
            },
            waverless => waverless.Services.AddScoped<Scoped>()
        );

        await flow.ResultAsync(await flow.BeginAsync());

        Assert.Equal([true, true], used.Distinct().Select(service => service.IsDisposed));
    }

    [FullRunTheory]
    [InlineData(40, 0, 8)]
    [InlineData(5, 20_000, 128)]
    public async Task The_oldest_workflow_is_evicted_from_memory_and_resumes_from_the_store(
        int workflows,
        int bytesPerStep,
        int heapMebibytes
    )
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                Interlocked.Increment(ref _runs);
                await FillAsync(context, new string('x', bytesPerStep));
                await context.WaitForEvent("go");
                return "";
            },
            waverless => waverless.WithHeap(heapMebibytes)
        );
        for (var i = 0; i < workflows; i++)
        {
            await flow.BeginAsync(id: $"{i}");
        }

        await flow.RaiseAsync($"{workflows - 1}", "go");
        Assert.Equal(workflows, _runs);
        await flow.RaiseAsync("0", "go");
        Assert.Equal(workflows + 1, _runs);
        await flow.ResultAsync("0");
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowFailed)]
    public async Task A_full_earlier_run_fails_further_results_and_still_runs_compensations()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                context.OnFailure(() => context.Call("count"));
                await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => context.Call("large")));
                return "";
            },
            waverless =>
                waverless
                    .AddFunction("app/large", () => new string('x', 1_000_000))
                    .AddFunction("app/count", () => _runs++),
            start: RunStart.Strict
        );

        var workflow = await flow.FindAsync(await flow.BeginAsync());

        Assert.Equal((WorkflowState.Failed, 1), (workflow.State, _runs));
        Assert.Equal(
            "The history of the workflow is full. Call ContinueAsNew earlier.",
            workflow.Error
        );
    }

    [FullRunTheory]
    [InlineData(RunStart.Current, 34)]
    [InlineData(RunStart.Strict, 12)]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter, LogId.EventsUnread)]
    public async Task Events_beyond_a_full_history_become_dead_letters(RunStart start, int accepted)
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                await context.Sleep(TimeSpan.FromDays(1));
                return "";
            },
            start: start
        );
        var id = await flow.BeginAsync();

        for (var i = 0; i < accepted; i++)
        {
            await flow.RaiseAsync(id, "unread", new string('x', 1_000_000));
        }

        var failed = await Assert.ThrowsAsync<FailedEventsException>(() =>
            flow.RaiseAsync(id, "unread")
        );
        await flow.AdvanceAsync(TimeSpan.FromDays(1));

        Assert.Contains("The event 'unread' was not passed", failed.Message);
        await flow.ResultAsync(id);
    }

    [FullRunFact]
    [ExpectsLog(LogId.WorkflowFailed)]
    public async Task An_earlier_run_that_exceeds_its_steps_can_call_functions_to_compensate()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                context.OnFailure(() => context.Call("count"));

                // Services keep the workflow out of the cache, so that its code runs again.
                Assert.NotNull(context.Services);
                while (true)
                {
                    await context.Step("more", () => Task.CompletedTask);
                }
            },
            waverless => waverless.AddFunction("app/count", () => _runs++),
            start: RunStart.Strict
        );

        var workflow = await flow.FindAsync(await flow.BeginAsync());

        Assert.Equal((WorkflowState.Failed, 10_001, 1), (workflow.State, workflow.Steps, _runs));
    }

    private static async Task FillAsync(WorkflowContext context, string result)
    {
        for (var i = 0; i < 36; i++)
        {
            await context.Step("fill", () => Task.FromResult(result));
        }
    }

    private sealed class Scoped : IDisposable
    {
        public bool IsDisposed { get; private set; }

        public void Dispose() => IsDisposed = true;
    }
}
