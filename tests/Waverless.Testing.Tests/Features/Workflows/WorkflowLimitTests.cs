using Microsoft.Extensions.DependencyInjection;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>The limits of workflows.</summary>
public sealed class WorkflowLimitTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [FullRunFact]
    [ExpectsLog(LogId.WorkflowFailed)]
    public async Task Exceeding_the_step_limit_fails_the_workflow_and_still_runs_compensations()
    {
        var undone = 0;
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                context.OnFailure(() => context.Step("undo", () => Task.FromResult(undone++)));
                for (var i = 0; i < 10_000; i++)
                {
                    context.Changed($"{i}");
                }

                await context.Sleep(TimeSpan.FromDays(1));
                return "";
            },
            start: RunStart.Strict
        );

        var id = await flow.BeginAsync();

        var workflow = await flow.FindAsync(id);
        Assert.Equal((WorkflowState.Failed, 10_001, 1), (workflow.State, workflow.Steps, undone));
        Assert.Contains("Call ContinueAsNew", workflow.Error);
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowFailed)]
    public async Task Exceeding_the_history_size_fails_the_workflow_and_still_runs_compensations()
    {
        var undone = 0;
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                context.OnFailure(() => context.Step("undo", () => Task.FromResult(undone++)));
                for (var i = 0; i < 10; i++)
                {
                    await context.Step("long", () => Task.FromResult(new string('x', 1_000_000)));
                }

                return "";
            },
            start: RunStart.Strict
        );

        var id = await flow.BeginAsync();

        var workflow = await flow.FindAsync(id);
        Assert.Equal((WorkflowState.Failed, 10, 1), (workflow.State, workflow.Steps, undone));
        Assert.Contains("Call ContinueAsNew", workflow.Error);
    }

    [Fact]
    public async Task Long_results_inputs_and_names_are_refused()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, input) =>
            {
                var named = Assert.Throws<ArgumentException>(() =>
                {
                    _ = context.Step(new string('x', 201), () => Task.CompletedTask);
                });
                var failed = await Assert.ThrowsAsync<StepFailedException>(() =>
                    context.Step("long", () => Task.FromResult(new string('x', 8 << 20)))
                );
                await Assert.ThrowsAsync<StepFailedException>(() =>
                    context.Call("upper", new byte[(16 << 20) + 1])
                );
                return named.Message + failed.Message;
            }
        );

        var result = await flow.ResultAsync(await flow.BeginAsync());
        Assert.Contains("expected 1 to 200", result);
        Assert.Contains("The result has 8388610 bytes", result);
        await Assert.ThrowsAsync<ArgumentException>(() =>
            flow.BeginAsync("", new string('x', 201))
        );
        await Assert.ThrowsAsync<ArgumentException>(() => flow.BeginAsync("", "a/b"));
        await Assert.ThrowsAsync<ArgumentException>(async () =>
            await flow.Workflows.StartAsync("app/upper", ct: Ct)
        );
    }

    [Fact]
    public async Task Long_inputs_of_calls_are_not_in_the_history()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                await context.Call("upper", new string('x', 4_000));
                await context.Call("upper", new string('x', 5_000));
                return "";
            }
        );

        var id = await flow.BeginAsync();

        var steps = await flow.Workflows.ReadHistoryAsync(FlowHost.Function, id, Ct);
        Assert.Equal([2, 4_002, 0], steps!.Select(step => step.Input.Length));
    }

    [Fact]
    public async Task A_workflow_completes_510_concurrent_calls()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                var calls = Enumerable
                    .Range(0, 510)
                    .Select(i => context.Call<string>("upper", $"x{i}"));
                return string.Join(' ', await Task.WhenAll(calls));
            }
        );

        var id = await flow.BeginAsync();

        Assert.EndsWith(" X508 X509\"", await flow.ResultAsync(id));
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowFailed)]
    public async Task Long_errors_are_truncated()
    {
        await using var flow = await FlowHost.StartAsync(
            (_, _) => throw new StepFailedException(new string('x', 2_000))
        );

        var id = await flow.BeginAsync();

        Assert.Equal(1_024, (await flow.FindAsync(id)).Error!.Length);
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowFailed)]
    public async Task Workflows_are_listed_in_pages()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, input) =>
            {
                if (input == "fail")
                {
                    throw new StepFailedException("bad");
                }

                await context.WaitForEvent("go");
                return "";
            }
        );
        await flow.BeginAsync("fail", "0");
        for (var i = 1; i <= 1_100; i++)
        {
            await flow.Workflows.StartAsync(
                FlowHost.Function,
                "",
                new WorkflowOptions { Id = $"{i}" },
                Ct
            );
        }

        await flow.Host.RunUntilIdleAsync(Ct);

        var found = new List<Workflow>();
        var query = new WorkflowQuery { App = "app", Limit = 300 };
        var pages = 0;
        for (string? next = ""; next is not null; pages++)
        {
            var page = await flow.Workflows.ListAsync(query, Ct);
            found.AddRange(page.Workflows);
            next = page.Next;
            query = query with { After = next };
        }

        Assert.Equal((1_101, 4), (found.Select(workflow => workflow.Id).Distinct().Count(), pages));

        // The failed workflow comes after more than 1,000 others.
        var failed = await flow.Workflows.ListAsync(
            new WorkflowQuery { State = WorkflowState.Failed },
            Ct
        );
        Assert.Equal("0", Assert.Single(failed.Workflows).Id);
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(async () =>
            await flow.Workflows.ListAsync(new WorkflowQuery { Limit = 1_001 }, Ct)
        );
    }
}
