using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Functions;
using Waverless.Hosting;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Schedules;
using Waverless.Search;
using Waverless.Workflows;

namespace Waverless.Testing.Guides;

/// <summary>The sections for Azure Functions and Temporal in docs/start/coming-from.md.</summary>
/// <remarks>AuthorizationTests covers <c>[Authorize]</c>, and the connectors' tests cover sources.</remarks>
public sealed class ComingFromGuide
{
    private const string Flow = "shop/flow";

    [Fact]
    public async Task Triggers_are_attributes_of_methods_and_bindings_are_calls_of_the_context()
    {
        await using var host = await StartAsync(waverless =>
            waverless
                .AddFunction(
                    "shop/order",
                    [HttpTrigger(HttpVerb.Post), Sends("store")]
                    async (FunctionContext context) =>
                        await context.EnqueueTextAsync("store", "tea")
                )
                .AddFunction(
                    "shop/store",
                    [QueueTrigger, Writes("item_{}")]
                    async (string item, FunctionContext context) =>
                    {
                        await context.SetTextAsync("item_1", item);
                    }
                )
                .AddFunction(
                    "shop/changed",
                    [KvTrigger("item_{id}"), Reads("item_{}")]
                    async (int id, FunctionContext context) =>
                        await context.GetTextAsync($"item_{id}")
                )
        );

        await host.Invoke("shop/order");
        await host.RunUntilIdleAsync();

        var changed = Assert.Single(host.Invocations.Of("shop/changed"));
        Assert.Equal("item_1", changed.Text);
        Assert.Equal("tea"u8, changed.Result.Body.Span);
    }

    [Fact]
    public async Task The_schedules_of_a_TimerTrigger_keep_their_meaning()
    {
        await using var host = await StartAsync(waverless =>
            waverless
                .AddFunction(
                    "shop/monday",
                    [Timer("0 30 9 * * 1", Dialect = CronDialect.Waverless)]
                    () => { }
                )
                .AddFunction("shop/span", [Timer("12:00:00")] () => { })
        );

        await host.AdvanceAsync(TimeSpan.FromDays(7));

        var time = Assert.Single(host.Invocations.Of("shop/monday")).Time;
        Assert.Equal((DayOfWeek.Monday, 9, 30), (time.DayOfWeek, time.Hour, time.Minute));
        Assert.Equal(14, host.Invocations.Of("shop/span").Count);
    }

    /// <summary>The example for dialects in docs/guides/timers.md.</summary>
    [Fact]
    public void A_Quartz_expression_is_translated_at_its_declaration()
    {
        var monday = FunctionTimer.ByCron("0 0 12 ? * 2", CronDialect.Quartz);
        Assert.Equal("0 0 12 * * MON", monday.Cron);
    }

    [Theory, InlineData(false), InlineData(true), ExpectsLog(Faults.Functions)]
    public async Task A_failing_message_or_timer_is_retried_and_becomes_a_dead_letter(bool isTimer)
    {
        await using var host = await StartAsync(waverless =>
            waverless.AddFunction(
                "shop/fail",
                string () => throw new IOException(),
                f => f.OnMessage().Timer(isTimer ? "20h" : "30d")
            )
        );
        if (!isTimer)
        {
            await host.Store("shop").EnqueueTextAsync("fail", "poison");
        }

        var failure = await Assert.ThrowsAsync<FailedEventsException>(() =>
            host.AdvanceAsync(TimeSpan.FromDays(1))
        );

        Assert.Single(failure.DeadLetters);
        Assert.True(host.FailedInvocations.Count > 1);
    }

    [Fact]
    public async Task Activities_and_children_run_once_although_the_code_is_replayed()
    {
        var steps = 0;
        await using var host = await StartFlowAsync(
            async flow =>
            {
                var step = await flow.Step("count", () => Task.FromResult(++steps));
                var call = await flow.Call<int>("shop/twice", step);
                await flow.Sleep(TimeSpan.FromDays(30));
                return $"{await flow.Call<int>("shop/child", call)}";
            },
            waverless =>
                waverless
                    .AddFunction("shop/twice", (int number) => 2 * number, f => f.OnMessage().Rpc())
                    .AddWorkflow(
                        "shop/child",
                        (WorkflowContext flow, int number) => Task.FromResult(number + 1)
                    )
        );
        await host.AdvanceAsync(TimeSpan.FromDays(29));
        Assert.False((await FindAsync(host)).HasEnded);

        await host.AdvanceAsync(TimeSpan.FromDays(1));

        Assert.Equal("3", await ResultAsync(host));
        Assert.Equal(1, steps);
        Assert.Single(host.Invocations.Of("shop/twice"));
    }

    [Theory, InlineData("approval", "7"), InlineData("Approval", "")]
    [ExpectsLog(LogId.EventsUnread, LogId.DeadLetter)]
    public async Task An_early_event_waits_and_one_in_another_case_leads_to_null(
        string name,
        string result
    )
    {
        await using var host = await StartFlowAsync(async flow =>
        {
            await flow.Sleep(TimeSpan.FromHours(1));
            return $"{await flow.WaitForEvent<int?>("approval", TimeSpan.FromHours(1))}";
        });

        await WorkflowsOf(host).RaiseEventAsync(Flow, "1", name, 7);
        await host.AdvanceAsync(TimeSpan.FromHours(3)).AllowUndeliveredEventsAsync();

        Assert.Equal(result, await ResultAsync(host));
    }

    [Fact]
    public async Task An_update_gets_a_reply_and_a_query_reads_the_last_status()
    {
        await using var host = await StartFlowAsync(async flow =>
        {
            using var request = await flow.WaitForRequest<int>("add");
            flow.SetCustomStatus(request.Data);
            request.Reply(request.Data + 1);
            return await flow.WaitForEvent<string>("end") ?? "";
        });

        Assert.Equal(5, await WorkflowsOf(host).RequestReplyAsync<int>(Flow, "1", "add", 4));
        await host.RunUntilIdleAsync();
        Assert.Equal("4", (await FindAsync(host)).CustomStatus);
    }

    [Fact]
    public async Task ContinueAsNew_restarts_after_the_return_and_new_workflows_take_new_code()
    {
        await using var host = await StartAsync(waverless =>
            waverless.AddWorkflow(
                Flow,
                async (WorkflowContext flow, int round) =>
                {
                    await flow.Sleep(TimeSpan.FromHours(1));
                    if (round < 2)
                    {
                        flow.ContinueAsNew(round + 1);
                    }

                    return $"{round} {flow.Changed("patch")} {flow.Version(2)}";
                }
            )
        );
        await WorkflowsOf(host).StartAsync(Flow, 0, new() { Id = "1" });

        await host.AdvanceAsync(TimeSpan.FromHours(4));

        Assert.Equal(2, (await FindAsync(host)).Continuations);
        Assert.Equal("2 True 2", await ResultAsync(host));
    }

    [Fact, ExpectsLog(Faults.Functions)]
    public async Task A_failing_step_is_retried_without_a_policy_but_not_forever()
    {
        var attempts = 0;
        await using var host = await StartFlowAsync(async flow =>
        {
            try
            {
                return await flow.Step(
                    "fail",
                    Task<string> () => throw new IOException($"{++attempts}")
                );
            }
            catch (StepFailedException)
            {
                return "gave up";
            }
        });

        await host.AdvanceAsync(TimeSpan.FromHours(1));

        Assert.Equal("gave up", await ResultAsync(host));
        Assert.True(attempts > 1);
    }

    [Fact, ExpectsLog(LogId.WorkflowStuck)]
    public async Task Another_exception_holds_the_workflow_instead_of_failing_it()
    {
        await using var host = await StartFlowAsync(flow => throw new IOException());

        await Assert.ThrowsAsync<FailedEventsException>(() =>
            host.AdvanceAsync(TimeSpan.FromHours(1))
        );

        Assert.Equal(WorkflowState.NeedsAttention, (await FindAsync(host)).State);
    }

    [Fact]
    public async Task A_step_has_15_seconds_by_default()
    {
        await using var host = await StartFlowAsync(flow =>
            flow.Step(
                "slow",
                async ct =>
                {
                    var time = flow.Services.GetRequiredService<TimeProvider>();
                    await Task.Delay(TimeSpan.FromSeconds(14.9), time, ct);
                    return "done";
                }
            )
        );

        await host.AdvanceAsync(TimeSpan.FromSeconds(15));

        Assert.Equal("done", await ResultAsync(host));
    }

    private static Task<WaverlessTestHost> StartAsync(Action<IWaverlessBuilder> configure) =>
        WaverlessTestHost.StartAsync(waverless => configure(waverless));

    private static async Task<WaverlessTestHost> StartFlowAsync(
        Func<WorkflowContext, Task<string>> code,
        Action<IWaverlessBuilder>? configure = null
    )
    {
        var host = await StartAsync(waverless =>
        {
            waverless.AddWorkflow(Flow, (WorkflowContext flow, int _) => code(flow));
            configure?.Invoke(waverless);
        });
        await WorkflowsOf(host).StartAsync(Flow, 0, new() { Id = "1" });
        return host;
    }

    private static IWorkflows WorkflowsOf(WaverlessTestHost host) =>
        host.Services.GetRequiredService<IWorkflows>();

    private static async Task<Workflow> FindAsync(WaverlessTestHost host) =>
        (await WorkflowsOf(host).FindAsync(Flow, "1"))!;

    private static async Task<string> ResultAsync(WaverlessTestHost host) =>
        System
            .Text.Encoding.UTF8.GetString((await FindAsync(host)).Result!.Value.Body.Span)
            .Trim('"');
}
