using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Flow;
using Waverless.Functions;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Permissions;
using Waverless.Runtime;
using Waverless.Timers;
using Waverless.Workflows;

namespace Waverless.Testing;

[Entity("crate_{Id}", PartitionBy = nameof(Id))]
internal sealed partial record Crate(string Id);

[Functions("quota")]
public sealed class SmallQuota
{
    [QueueTrigger, Function(BacklogPerKey = 1), PartitionBy("tenant")]
    public static string Note([Sensitive] string tenant) => tenant;
}

/// <summary>Work has the fairness key and the priority of the work that started it.</summary>
public sealed class InheritanceTests
{
    private const string Tenant = "äcme; 1,%";

    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly MessageOptions Low = new()
    {
        FairnessKey = Tenant,
        Priority = MessagePriority.Low,
    };

    private readonly ConcurrentDictionary<string, string> _seen = new();

    [Theory]
    [InlineData(CommitMode.Atomic, false)]
    [InlineData(CommitMode.Immediate, true)]
    public async Task Everything_that_an_event_starts_inherits_unless_it_names_its_own(
        CommitMode mode,
        bool isTraced
    )
    {
        using var trace = new Activity("test").Start();
        using var listener = new ActivityListener
        {
            ShouldListenTo = _ => isTraced,
            Sample = (ref options) =>
                options.Parent.TraceId == trace.TraceId ? ActivitySamplingResult.AllData : default,
        };
        ActivitySource.AddActivityListener(listener);
        await using var host = await StartAsync(waverless =>
            waverless.AddFunction(
                "a/start",
                async (
                    FunctionContext context,
                    IJobs jobs,
                    IFunctionInvoker invoker,
                    TimeProvider time
                ) =>
                {
                    var timer = FunctionTimer.Once(time.GetUtcNow() + Hour);
                    await context.CommitAsync(
                        new KvBatch()
                            .Set("k_1", "x"u8)
                            .Enqueue("b/see", "message"u8)
                            .Enqueue("see", "delayed"u8, Hour)
                            .Enqueue(
                                "see",
                                "normal"u8,
                                new MessageOptions { Priority = MessagePriority.Normal }
                            )
                            .SetTimer(new NamedTimer("t", "see", timer).WithText("timer"))
                    );
                    await context.EnqueueJobAsync(
                        "see",
                        "job"u8.ToArray(),
                        new JobOptions { Then = "b/see" }
                    );
                    await context.CallAsync("b/see", Payload.From("call"u8.ToArray()));
                    await jobs.EnqueueTextAsync("a/see", "injected");
                    await invoker.InvokeAsync(new("b/see", Payload.From("invoked"u8.ToArray())));
                    await context.CommitAsync(
                        new KvBatch { FairnessKey = "own" }
                            .Set("k_2", "x"u8)
                            .Enqueue("see", "batch"u8)
                            .SetTimer(new NamedTimer("u", "see", timer).WithText("named"))
                    );
                    using var scope = FairnessScope.Begin("own");
                    await context.SetTextAsync("k_3", "x");
                    await context.CallAsync("b/see", Payload.From("scoped"u8.ToArray()));
                },
                f =>
                    f.OnMessage()
                        .Commit(mode)
                        .Writes("k_{}")
                        .Sends("a/see")
                        .Sends("b/see")
                        .Calls("b/see")
            )
        );

        await host.Store("a").EnqueueTextAsync("start", "", Low);
        await host.RunUntilIdleAsync();
        await host.Store("a").EnqueueTextAsync("see", "unrelated");
        await host.AdvanceAsync(2 * Hour);

        AssertSeen($"{Tenant} Low", "call delayed injected invoked job k_1 message then timer");
        AssertSeen($"{Tenant} Normal", "normal");
        AssertSeen("own Low", "batch k_2 k_3 named scoped");
        AssertSeen(" Normal", "unrelated");
    }

    [Fact]
    public async Task A_workflow_keeps_its_key_after_an_event_from_another_tenant()
    {
        await using var host = await StartAsync(waverless =>
            waverless
                .AddWorkflow(
                    "a/child",
                    (WorkflowContext flow, string text) => flow.Call<string>("see", text)
                )
                .AddWorkflow(
                    "a/flow",
                    async (WorkflowContext flow, string id) =>
                    {
                        await flow.WaitForEvent<int>("go");
                        await flow.Call<string>("see", $"{id}-call");
                        await flow.Sleep(Hour);
                        await flow.Call<string>("child", $"{id}-child");
                    }
                )
                .AddFunction(
                    "a/start",
                    (FunctionContext context) =>
                        context.StartWorkflowAsync(
                            "flow",
                            "1",
                            new WorkflowOptions { Id = "1", Delay = Hour }
                        ),
                    f => f.OnMessage().Sends("a/flow")
                )
                .AddFunction(
                    "a/raise",
                    (string id, FunctionContext context) =>
                        context.RaiseWorkflowEventAsync("flow", id, "go", 1),
                    f => f.OnMessage().Sends("a/flow")
                )
        );
        var workflows = host.Services.GetRequiredService<IWorkflows>();
        await host.Store("a").EnqueueTextAsync("start", "", Low);
        await workflows.StartAsync(
            "a/flow",
            "2",
            new WorkflowOptions { Id = "2", FairnessKey = "own" }
        );
        await workflows.StartAsync("a/flow", "3", new WorkflowOptions { Id = "3" });
        await host.AdvanceAsync(2 * Hour);

        foreach (var id in "123")
        {
            await host.Store("a")
                .EnqueueTextAsync(
                    "raise",
                    $"{id}",
                    new() { FairnessKey = "other", Priority = MessagePriority.High }
                );
        }

        await host.AdvanceAsync(2 * Hour);

        AssertSeen($"{Tenant} Low", "1-call 1-child");
        AssertSeen("own Normal", "2-call 2-child");
        AssertSeen(" Normal", "3-call 3-child");
    }

    [Fact]
    public async Task An_import_has_the_named_key_or_else_the_partition_keys()
    {
        await using var host = await StartAsync(waverless =>
            waverless.AddFunction(
                "c/saved",
                (Crate crate, FunctionContext context) => See(crate.Id, context),
                f => f.OnSet("crate_{}").Reads<Crate>()
            )
        );

        using (FairnessScope.Begin("own"))
        {
            await host.Store("c").SaveManyAsync([new Crate("1"), new Crate("2")]);
        }

        await host.Store("c").SaveManyAsync([new Crate(Tenant)]);
        await host.Store("a").EnqueueTextAsync("see", "single", new() { PartitionKey = Tenant });
        await host.Store("a")
            .CommitManyAsync(
                [1, 2, 3],
                (batch, id) =>
                {
                    batch.Set($"k_{id}", "x"u8).Enqueue("see", [(byte)('a' + id)]);
                    if (id == 2)
                    {
                        batch.FairnessKey = "own";
                    }
                }
            );
        await host.RunUntilIdleAsync();

        AssertSeen("own Normal", "1 2 c k_2");
        AssertSeen($"{Tenant} Normal", $"single {Tenant}");
        AssertSeen(" Normal", "b d k_1 k_3");
    }

    [Fact]
    [ExpectsLog(LogId.FunctionThrew, LogId.EventFailed, LogId.DeadLetter)]
    public async Task The_handler_and_the_replay_of_a_dead_letter_inherit()
    {
        await using var host = await StartAsync(waverless =>
            waverless
                .AddFunction(
                    "a/fail",
                    (FunctionContext context) =>
                        _seen.IsEmpty ? throw new IOException("Down.") : See("replay", context),
                    f => f.OnMessage().Retry(1)
                )
                .AddFunction(
                    "a/handle",
                    (FunctionContext context) => See("handler", context),
                    f => f.OnDeadLetter("fail")
                )
        );

        await host.Store("a").EnqueueTextAsync("fail", "", Low);
        await Assert.ThrowsAnyAsync<Exception>(() => host.RunUntilIdleAsync());
        await host.DeadLetters.ReplayAllAsync(new());
        await host.RunUntilIdleAsync();

        AssertSeen($"{Tenant} Low", "handler replay");
    }

    [Fact]
    public async Task A_task_that_outlives_its_function_inherits_nothing()
    {
        var (ended, loop) = (new TaskCompletionSource(), Task.CompletedTask);
        await using var host = await StartAsync(waverless =>
            waverless.AddFunction(
                "a/start",
                (IJobs jobs) =>
                {
                    loop = SendLaterAsync(jobs.OutsideTransaction());
                },
                f => f.OnMessage()
            )
        );
        await host.Store("a").EnqueueTextAsync("start", "", Low);
        await host.RunUntilIdleAsync();

        ended.SetResult();
        await loop;
        await host.RunUntilIdleAsync();

        AssertSeen(" Normal", "later");

        async Task SendLaterAsync(IJobs jobs)
        {
            await ended.Task;
            await jobs.EnqueueTextAsync("a/see", "later");
        }
    }

    [Fact]
    public async Task A_declared_quota_refuses_host_code_but_not_the_services_of_an_event_without_a_key()
    {
        await using var host = await StartAsync(waverless =>
            waverless
                .AddSmallQuota()
                .AddFunction(
                    "a/start",
                    async (IJobs jobs) =>
                        await jobs.OutsideTransaction().EnqueueTextAsync("quota/note", "secret"),
                    f => f.OnMessage()
                )
        );
        await host.Flow.PauseAsync(FlowTarget.ForApp("quota"));
        await host.Store("quota").EnqueueTextAsync("note", "secret");
        await host.Store("a").EnqueueTextAsync("start", "");
        await host.RunUntilIdleAsync();

        var refused = await host.Store("quota")
            .CommitAsync(new KvBatch().Enqueue("note", "secret"u8));

        Assert.Contains(
            "'***' has 2 events for 'quota/note', and its quota is 1.",
            refused.Reason,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void An_invalid_key_is_refused_where_it_is_named()
    {
        foreach (var key in new[] { "", new string('ä', 128), "a\nb", "a\ud800" })
        {
            Assert.Throws<ArgumentException>(() => FairnessScope.Begin(key));
            Assert.Throws<ArgumentException>(() => new KvBatch { FairnessKey = key });
            Assert.Throws<ArgumentException>(() =>
                new InvocationRequest("a/b") { FairnessKey = key }
            );
            Assert.Throws<ArgumentException>(() =>
                new KvBatch().Enqueue("a/b", [], new MessageOptions { FairnessKey = key })
            );
        }
    }

    private string See(string what, FunctionContext context)
    {
        _seen[what] = $"{context.FairnessKey} {context.Priority}";
        return "then";
    }

    private void AssertSeen(string flow, string expected) =>
        Assert.Equal(
            expected,
            string.Join(
                ' ',
                _seen
                    .Where(one => one.Value == flow)
                    .Select(one => one.Key)
                    .Order(StringComparer.Ordinal)
            )
        );

    private Task<WaverlessTestHost> StartAsync(Action<IWaverlessBuilder> add) =>
        WaverlessTestHost.StartAsync(waverless =>
            add(
                waverless
                    .AddFunction("a/see", See, f => f.OnMessage().OnSet("k_{}"))
                    .AddFunction("b/see", See, f => f.OnMessage().Rpc())
            )
        );
}
