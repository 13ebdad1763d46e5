using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;
using Waverless.Outputs;
using Waverless.Runtime;
using Waverless.Tenancy;
using Waverless.Workflows;

namespace Waverless.Testing.Outputs;

public sealed class CallOutputTests : OutputHost
{
    [Theory]
    [InlineData("app/work", false)]
    [InlineData("other/work", false)]
    [InlineData("app/work", true)]
    [InlineData("other/work", true)]
    public async Task The_items_of_a_call_belong_to_its_step(string function, bool hasTenant)
    {
        await StartAsync(w =>
            (hasTenant ? w.UseTenants(_ => { }) : w)
                .ConfigureApp("app", app => app.Partitions(4))
                .AddFunction(
                    function,
                    (FunctionContext call, int n) =>
                    {
                        call.AppendOutput($"call{n}");
                    },
                    f => f.OnMessage()
                )
                .AddWorkflow(
                    "app/child",
                    (WorkflowContext flow, int _) => flow.AppendOutput("child")
                )
                .AddWorkflow(
                    "app/flow",
                    async (WorkflowContext flow, int _) =>
                    {
                        await flow.Call(function, 1);
                        await flow.AppendOutput("own");
                        await flow.Call(function, 2);
                        await flow.Call("app/child", 3);
                    }
                )
        );
        using var scope = hasTenant ? TenantScope.Begin("acme") : null;

        var items = await (await StartFlowAsync()).FollowAsync(ct: Ct).ToListAsync(Ct);

        Assert.Equal(
            [(1L, "call1"), (2, "own"), (3, "call2"), (0, "succeeded")],
            items.Select(item => (item.Step, item.Text))
        );
    }

    [Fact]
    public async Task The_result_of_a_call_waits_for_its_items()
    {
        var (canAppend, hasResult) = (new TaskCompletionSource(), false);
        await StartCallAsync(
            call => call.AppendOutput("a"),
            async flow =>
            {
                await flow.Call("other/work");
                hasResult = true;
            }
        );
        Store.CanAppend = canAppend.Task;

        var output = await StartFlowAsync();
        await Eventually.HoldsAsync(() => Store.Appends == 1);
        Assert.False(hasResult);
        canAppend.SetResult();

        Assert.Equal("a succeeded", await ReadAsync(output));
    }

    [Theory]
    [InlineData(true, "1 reset1 2 reset1 succeeded")]
    [InlineData(false, "1 reset1 2 reset1 3 succeeded")]
    [ExpectsLog(Faults.Functions)]
    public async Task A_retry_resets_the_call_and_a_final_failure_keeps_its_items(
        bool succeeds,
        string expected
    )
    {
        var attempts = 0;
        await StartCallAsync(
            call =>
            {
                if (++attempts < 3 || !succeeds)
                {
                    call.AppendOutput($"{attempts}");
                    throw new IOException("broken");
                }
            },
            async flow =>
            {
                try
                {
                    await flow.Call("other/work");
                }
                catch (StepFailedException) { }
            }
        );
        var output = await StartFlowAsync();

        await Record.ExceptionAsync(() => Host.AdvanceAsync(TimeSpan.FromMinutes(5), Ct));

        await AssertResumesAsync(output, expected.Split(' '));
    }

    [Fact]
    public async Task A_retried_workflow_hides_the_items_of_its_removed_call()
    {
        var calls = 0;
        await StartCallAsync(
            call => call.AppendOutput($"{++calls}"),
            async flow =>
            {
                await flow.Call("other/work");
                await flow.WaitForEvent("never");
            }
        );
        var output = await StartFlowAsync();
        await TerminateAsync();

        await Flows.RetryAsync("app/flow", "one", 1, ct: Ct);
        await TerminateAsync();

        Assert.Equal("2 terminated", await ReadAsync(output));
    }

    [Fact]
    public async Task The_sensitive_values_of_the_workflow_and_of_the_call_are_masked()
    {
        await StartAsync(w =>
            w.AddFunction(
                    "other/work",
                    (FunctionContext call, JobOutputTests.Card card) =>
                    {
                        call.AppendOutput($"{card.Pin}/4711/1234");
                    },
                    f => f.OnMessage()
                )
                .AddFunction(
                    "other/plain",
                    (FunctionContext call, int pin) =>
                    {
                        call.AppendOutput($"pin={pin}");
                    },
                    f => f.OnMessage()
                )
                .AddWorkflow(
                    "app/flow",
                    async (WorkflowContext flow, JobOutputTests.Card card) =>
                    {
                        await flow.Call("other/plain", card.Pin);
                        await flow.Call("other/work", new { pin = 9876 });
                    }
                )
        );

        var id = await Flows.StartAsync(
            "app/flow",
            new ReadOnlyMemory<byte>([.. """{"pin":4711}"""u8]),
            ct: Ct
        );

        Assert.Equal(
            "pin=*** ***/***/1234 succeeded",
            await ReadAsync(Outputs.OfWorkflow("app/flow", id))
        );
    }

    [Fact]
    public async Task Calls_read_a_long_history_once_and_mask_the_values_of_all_its_parts()
    {
        const int Calls = 100;
        await StartAsync(w =>
            w.AddFunction(
                    "other/work",
                    (FunctionContext call, string _) =>
                    {
                        call.AppendOutput("4711/5822/9876");
                    },
                    f => f.OnMessage()
                )
                .AddFunction(
                    "other/card",
                    (string _) => new { code = 9876 },
                    f => f.OnMessage().Sensitive("code")
                )
                .AddWorkflow(
                    "app/flow",
                    async (WorkflowContext flow, JobOutputTests.Card _) =>
                    {
                        var card = flow.Call("other/card", "");
                        for (var count = 0; count < Calls; count++)
                        {
                            await (count == Calls / 2 ? card : Task.CompletedTask);
                            await flow.Call("other/work", new string('x', 1000));
                        }
                    }
                )
        );
        var paused = Waverless.Flow.FlowTarget.ForFunction("other/card");
        await Host.Flow.PauseAsync(paused, Ct);
        var input = new ReadOnlyMemory<byte>([.. """{"pin":4711}"""u8]);
        var id = await Flows.StartAsync("app/flow", input, ct: Ct);
        await Host.RunUntilIdleAsync(Ct);
        await Host.Flow.ResumeAsync(paused, Ct);
        await Host.RunUntilIdleAsync(Ct);

        Assert.InRange(Store.ScannedHistory, Calls, 10 * Calls);
        Assert.Equal(
            [("***/5822/9876", Calls / 2), ("***/5822/***", Calls / 2)],
            await CountAsync()
        );

        await Flows.RetryAsync("app/flow", id, 0, new([.. """{"pin":5822}"""u8]), Ct);
        await Host.RunUntilIdleAsync(Ct);

        Assert.All(await CountAsync(), one => Assert.StartsWith("4711/***/", one.Text));

        async Task<List<(string Text, int Count)>> CountAsync()
        {
            var items = await Outputs
                .OfWorkflow("app/flow", id)
                .FollowAsync(ct: Ct)
                .ToListAsync(Ct);
            var texts = items
                .Where(item => item.Kind == WorkOutputKind.Data)
                .CountBy(item => item.Text);
            return [.. texts.Select(one => (one.Key, one.Value))];
        }
    }

    [Fact]
    [ExpectsLog(LogId.CallOutputDropped)]
    public async Task An_item_that_is_too_large_ends_the_output_of_a_call_that_still_succeeds()
    {
        bool[] accepted = [];
        await StartCallAsync(
            call =>
                accepted = [
                    call.AppendOutput("a"),
                    call.AppendOutput(new('x', 70_000)),
                    call.AppendOutput("b"),
                ],
            flow => flow.Call("other/work")
        );

        Assert.Equal("a succeeded", await ReadAsync(await StartFlowAsync()));
        Assert.Equal([true, false, false], accepted);
    }

    [Fact]
    [ExpectsLog(LogId.CallOutputDropped)]
    public async Task A_call_that_outlives_its_workflow_drops_its_items_and_commits()
    {
        var (started, proceed) = (new TaskCompletionSource(), new TaskCompletionSource());
        await StartAsync(w =>
            w.AddFunction(
                    "other/work",
                    async (FunctionContext call) =>
                    {
                        started.SetResult();
                        await proceed.Task;
                        call.AppendOutput("late");
                        await call.SetAsync("done", "1"u8);
                    },
                    f => f.OnMessage().Writes("done")
                )
                .AddWorkflow("app/flow", (WorkflowContext flow, int _) => flow.Call("other/work"))
        );
        var output = await StartFlowAsync();
        await started.Task;
        await Flows.TerminateAsync("app/flow", "one", ct: Ct);
        Assert.Equal("terminated", await ReadAsync(output));

        proceed.SetResult();
        await Host.RunUntilIdleAsync(Ct);

        Assert.Equal(0, await CountRecordsAsync());
        Assert.Equal("1", await Host.Store("other").GetTextAsync("done", Ct));
    }

    private Task StartCallAsync(Action<FunctionContext> work, Func<WorkflowContext, Task> code) =>
        StartAsync(w =>
            w.AddFunction(
                    "other/work",
                    (FunctionContext call) => work(call),
                    f => f.OnMessage().Retry(3)
                )
                .AddWorkflow("app/flow", (WorkflowContext flow, int _) => code(flow))
        );

    private async Task<WorkOutput> StartFlowAsync() =>
        Outputs.OfWorkflow(
            "app/flow",
            await Flows.StartAsync("app/flow", 1, new() { Id = "one" }, Ct)
        );

    private async Task TerminateAsync()
    {
        await Host.RunUntilIdleAsync(Ct);
        await Flows.TerminateAsync("app/flow", "one", ct: Ct);
        await Host.RunUntilIdleAsync(Ct);
    }
}
