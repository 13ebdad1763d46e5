using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>What the code of a workflow can do.</summary>
public sealed class WorkflowTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Each_step_runs_once_however_often_the_code_runs()
    {
        var (runs, steps) = (0, 0);
        await using var flow = await FlowHost.StartAsync(
            async (context, input) =>
            {
                runs++;
                var one = await context.Step("one", () => Task.FromResult(++steps));
                await context.Sleep(TimeSpan.FromHours(1));
                var two = await context.Step("two", () => Task.FromResult(++steps));
                await context.Sleep(TimeSpan.FromDays(500));
                return $"{input} {one} {two}";
            }
        );

        var id = await flow.BeginAsync("tea");
        Assert.Equal(
            "pause until 2026-01-01 01:00:00 UTC",
            Assert.Single((await flow.FindAsync(id)).WaitsFor)
        );
        await flow.AdvanceAsync(TimeSpan.FromDays(499));
        Assert.Equal(WorkflowState.Running, (await flow.FindAsync(id)).State);
        await flow.AdvanceAsync(TimeSpan.FromDays(2));

        Assert.Equal("\"tea 1 2\"", await flow.ResultAsync(id));
        Assert.True(runs > 2);
    }

    [Fact]
    public async Task An_event_is_received_exactly_once_even_if_raised_before_the_wait()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                var one = await context.WaitForEvent<string>("first");
                var two = await context.WaitForEvent<string>("second");
                var none = await context.WaitForEvent<string>("second", TimeSpan.FromDays(1));
                return $"{one} {two} {none ?? "none"}";
            }
        );

        var id = await flow.BeginAsync();
        await flow.RaiseAsync(id, "second", "b");
        await flow.RaiseAsync(id, "first", "a");
        await flow.AdvanceAsync(TimeSpan.FromDays(1));

        Assert.Equal("\"a b none\"", await flow.ResultAsync(id));
        Assert.False(await flow.Workflows.RaiseEventAsync(FlowHost.Function, id, "first", ct: Ct));
        Assert.False(
            await flow.Workflows.RaiseEventAsync(FlowHost.Function, "other", "first", ct: Ct)
        );
    }

    [Fact]
    public async Task Concurrent_branches_can_be_awaited_with_WhenAll_and_WhenAny()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                var both = await Task.WhenAll(
                    context.Call<string>("upper", "tea"),
                    context.Call<string>("app/upper", "milk")
                );
                var late = context.Sleep(TimeSpan.FromDays(9));
                var first = context.WaitForEvent<string>("go");
                return await Task.WhenAny(late, first) == first
                    ? string.Join(' ', [.. both, await first])
                    : "late";
            }
        );

        var id = await flow.BeginAsync();
        await flow.RaiseAsync(id, "go", "now");

        Assert.Equal("\"TEA MILK now\"", await flow.ResultAsync(id));
    }

    [Fact]
    public async Task Time_ids_and_random_numbers_are_the_same_on_replay()
    {
        var seen = new HashSet<string>();
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                seen.Add(
                    $"{context.NewGuid()} {context.NewGuid()} {context.Random.Next(9_999)} {context.Now:O}"
                );
                await context.Sleep(TimeSpan.FromHours(1));
                return context.Now.ToString("HH:mm");
            }
        );

        var id = await flow.BeginAsync();
        await flow.AdvanceAsync(TimeSpan.FromHours(2));

        Assert.Equal("\"01:00\"", await flow.ResultAsync(id));
        var parts = Assert.Single(seen).Split(' ');
        Assert.NotEqual(parts[0], parts[1]);
    }

    [Fact]
    public async Task Writes_are_committed_with_the_progress()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                context.Write(new KvBatch().Set("own_1", "begun"u8));
                await context.WaitForEvent("go");
                context.Write(new KvBatch().Set("own_1", "done"u8));
                var error = Assert.Throws<Waverless.Invocations.InvocationRefusedException>(() =>
                    context.Write(new KvBatch().Set("other", "x"u8))
                );
                await context.WaitForEvent("end");
                return error.Message.Contains("other") ? "refused" : "";
            }
        );
        var store = flow.Host.Store("app");

        var id = await flow.BeginAsync();
        Assert.Equal("begun", await store.GetTextAsync("own_1", Ct));
        await flow.RaiseAsync(id, "go");
        Assert.Equal("done", await store.GetTextAsync("own_1", Ct));
        await store.SetTextAsync("own_1", "changed", Ct);
        await flow.RaiseAsync(id, "end");

        Assert.Equal("changed", await store.GetTextAsync("own_1", Ct));
        Assert.Equal("\"refused\"", await flow.ResultAsync(id));
    }

    [Fact]
    public async Task A_workflow_awaits_the_result_of_a_child_workflow()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, input) =>
            {
                if (input == "child")
                {
                    return await context.WaitForEvent<string>("answer") ?? "";
                }

                return "parent of " + await context.Call<string>("flow", "child");
            }
        );

        var id = await flow.BeginAsync("parent", "p");
        var child = (await flow.Workflows.ReadHistoryAsync(FlowHost.Function, id, Ct))![1].Child!;
        await flow.RaiseAsync(child, "answer", "tea");

        Assert.StartsWith("p-child-1-", child);
        Assert.Equal("\"parent of tea\"", await flow.ResultAsync(id));
    }

    [Fact]
    public async Task A_loop_continues_as_new_and_keeps_unread_events()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, input) =>
            {
                var count = int.Parse(input);
                var next = await context.WaitForEvent<string>("next");
                if (next == "end")
                {
                    return $"{count}";
                }

                context.ContinueAsNew($"{count + 1}");
                return "ignored";
            }
        );

        var id = await flow.BeginAsync("0");
        foreach (var text in new[] { "a", "b", "c", "end" })
        {
            Assert.True(
                await flow.Workflows.RaiseEventAsync(FlowHost.Function, id, "next", text, Ct)
            );
        }

        await flow.AdvanceAsync(TimeSpan.FromSeconds(1));

        Assert.Equal("\"3\"", await flow.ResultAsync(id));
        var workflow = await flow.FindAsync(id);
        Assert.Equal((3, 1), (workflow.Continuations, workflow.Steps));
    }

    [Fact]
    public async Task Starting_the_same_id_twice_runs_one_workflow()
    {
        var starts = 0;
        await using var flow = await FlowHost.StartAsync(
            (context, _) => context.Step("count", () => Task.FromResult($"{++starts}"))
        );

        Assert.Equal("7", await flow.BeginAsync("a", "7"));
        Assert.Equal("7", await flow.BeginAsync("a", "7"));

        Assert.Equal("\"1\"", await flow.ResultAsync("7"));
        Assert.Equal(1, starts);
    }

    [Fact]
    public async Task Requests_keys_and_messages_can_start_workflows()
    {
        var inputs = new List<string>();
        await using var host = await WaverlessTestHost.StartAsync(
            waverless =>
                waverless.AddWorkflow(
                    "app/on",
                    async (WorkflowContext context, string input) =>
                    {
                        await context.Sleep(TimeSpan.FromMinutes(1));
                        inputs.Add(input);
                    },
                    f => f.OnNew("item_{}").Rpc().Post()
                ),
            Ct
        );
        var id = (await host.Invoke("app/on", "called", Ct)).Text;
        await host.Store("app").SetTextAsync("item_1", "", Ct);
        await host.Store("app").EnqueueTextAsync("on", "sent", ct: Ct);

        await host.AdvanceAsync(TimeSpan.FromMinutes(2), Ct);

        var workflows = host.Services.GetRequiredService<IWorkflows>();
        Assert.Equal(["called", "item_1", "sent"], inputs.Order());
        Assert.Equal(WorkflowState.Succeeded, (await workflows.FindAsync("app/on", id, Ct))!.State);
    }

    [Fact]
    [ExpectsLog(LogId.EventsUnread, LogId.DeadLetter)]
    public async Task Functions_start_workflows_and_send_events()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, input) => $"{input} {await context.WaitForEvent<string>("go")}",
            waverless =>
                waverless.AddFunction(
                    "app/begin",
                    async (string text, FunctionContext context) =>
                    {
                        var options = new WorkflowOptions { Id = "f" };
                        var id = await context.StartWorkflowAsync("flow", text, options);
                        await context.RaiseWorkflowEventAsync("app/flow", id, "other");
                        await context.RaiseWorkflowEventAsync("app/flow", id, "go", "now");
                        return id;
                    },
                    f => f.Rpc().Sends("flow")
                )
        );

        var id = (await flow.Host.Invoke("app/begin", "tea", Ct)).Text;
        await flow.Host.RunUntilIdleAsync(Ct).AllowUndeliveredEventsAsync();

        Assert.Equal("f", id);
        Assert.Equal("\"tea now\"", await flow.ResultAsync(id));
    }
}
