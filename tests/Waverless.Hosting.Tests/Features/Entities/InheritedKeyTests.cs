using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Hosting.Support;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Timers;
using Waverless.Workflows;

namespace Waverless.Hosting.Entities;

[Entity("visit_{Shop}_{User}", PartitionBy = nameof(Shop))]
public sealed partial record ShopVisit(int Shop, int User);

[Entity("visit_{Shop}_{User}", PartitionBy = nameof(User))]
public sealed partial record UserVisit(int Shop, int User);

/// <summary>A key that work has from its sender is never taken for another key.</summary>
public sealed class InheritedKeyTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly Channel<string> _seen = Channel.CreateUnbounded<string>();

    public void Dispose() => _folder.Dispose();

    [FullRunTheory]
    [InlineData("shop", "counted")]
    [InlineData("user", "can inherit the partition key 'user'")]
    public async Task A_query_refuses_a_key_that_can_be_of_another_kind(
        string name,
        string expected
    )
    {
        await using var node = await StartAsync<ShopVisit>(w =>
            w.AddFunction("e/other", (Visitor _) => "", f => f.PartitionBy(name))
        );
        await node.Invoker.InvokeAsync(new("e/count") { PartitionKey = "7" });
        Assert.Contains(expected, await _seen.Reader.ReadAsync());
    }

    [FullRunFact]
    [ExpectsLog(LogId.TriggersPaused)]
    public async Task A_query_refuses_a_key_from_before_a_change_of_the_key()
    {
        await using (var before = await StartAsync<ShopVisit>())
        {
            await before.Node.Workflows.StartAsync(
                "e/flow",
                "",
                new WorkflowOptions { Id = "1", PartitionKey = "7" }
            );
            await Eventually.HoldsAsync(async () =>
                (await before.Node.Workflows.FindAsync("e/flow", "1"))!.Steps > 0
            );
            await before.Node.Triggers.PauseAsync();
            await before.Node.Jobs.EnqueueAsync("e/count", options: new() { PartitionKey = "7" });
            await before
                .Node.Timers("e")
                .ForKey("7")
                .SetAsync(new("t", "count", FunctionTimer.Every(TimeSpan.FromDays(1))));
        }

        await using var node = await StartAsync<UserVisit>();
        await node.Node.Triggers.ResumeAsync();
        await node.Node.Workflows.RaiseEventAsync("e/flow", "1", "go");
        await node.Node.Timers("e").FireAsync("count", "7/t", 0, default);
        for (var run = 0; run < 3; run++)
        {
            Assert.Contains(
                "from before UserVisit was partitioned",
                await _seen.Reader.ReadAsync()
            );
        }

        await node.Invoker.InvokeAsync(new("e/count") { PartitionKey = "7" });
        Assert.Equal("counted", await _seen.Reader.ReadAsync());
    }

    [FullRunTheory]
    [InlineData("{}", null, "shop 7")]
    [InlineData("""{"shop":8}""", null, "shop 8")]
    [InlineData("""{"shop":0}""", "0", "shop 0")]
    [InlineData("""{"shop":0}""", null, "has its default value")]
    public async Task An_unset_member_is_filled_or_refused(
        string json,
        string? key,
        string expected
    )
    {
        var batch = new KvBatch().Enqueue(
            "take",
            System.Text.Encoding.UTF8.GetBytes(json),
            new MessageOptions { PartitionKey = key }
        );
        await using var node = await StartAsync<ShopVisit>(w =>
            w.AddFunction(
                    "e/take",
                    (Visitor visitor) => _seen.Writer.TryWrite($"shop {visitor.Shop}"),
                    f => f.OnMessage().PartitionBy("shop")
                )
                .AddFunction(
                    "e/send",
                    async (FunctionContext context) =>
                        await Record.ExceptionAsync(async () => await context.CommitAsync(batch))
                            is { } refused
                        && _seen.Writer.TryWrite(refused.Message),
                    f => f.Sends("take")
                )
        );
        await node.Invoker.InvokeAsync(new("e/send") { PartitionKey = "7" });
        Assert.Contains(expected, await _seen.Reader.ReadAsync());
    }

    [FullRunFact]
    public async Task Calls_timers_and_workflows_never_get_an_unset_member()
    {
        var unset = """{"shop":0}"""u8.ToArray();
        var timer = new NamedTimer("t", "take", FunctionTimer.Every(TimeSpan.FromDays(1)))
        {
            Payload = unset,
        };
        await using var node = await StartAsync<ShopVisit>(w =>
            w.AddFunction("e/take", (Visitor _) => "", f => f.Rpc().OnMessage().PartitionBy("shop"))
                .AddWorkflow(
                    "e/typed",
                    (WorkflowContext _, Visitor visitor) => Task.FromResult(visitor.Shop),
                    f => f.PartitionBy("shop")
                )
                .AddFunction(
                    "e/send",
                    async (FunctionContext context) =>
                    {
                        var call = await context.CallAsync(
                            "e/take",
                            Invocations.Payload.From(unset)
                        );
                        var set = await Record.ExceptionAsync(async () =>
                            await context.CommitAsync(new KvBatch().SetTimer(timer))
                        );
                        return $"{call.Error}|{set?.Message}";
                    },
                    f => f.Sends("take")
                )
        );

        var sent = await node.Invoker.InvokeAsync(new("e/send") { PartitionKey = "7" });
        await node.Node.Workflows.StartAsync(
            "e/typed",
            new { User = 1 },
            new WorkflowOptions { Id = "1", PartitionKey = "7" }
        );

        Assert.All(sent.Text.Split('|'), error => Assert.Contains("has its default value", error));
        Assert.Equal("7", (await node.Node.Workflows.WaitAsync("e/typed", "1"))!.Result?.Text);
    }

    [FullRunFact]
    [ExpectsLog(LogId.TimerMisspelled)]
    public async Task A_timer_under_another_spelling_of_its_key_is_reported()
    {
        await using var node = await StartAsync<ShopVisit>();
        await new AppTimers("e", node.Node.Commits, node.Node.Readiness, "007")
        {
            NormalKey = "007",
        }.SetAsync(new("t", "count", new FunctionTimer { At = TimeProvider.System.GetUtcNow() }));
        await _seen.Reader.ReadAsync();
        Assert.Contains(node.Log.Of(LogLevel.Warning), line => line.Contains("the key '007'"));
    }

    private async Task<TestNode> StartAsync<T>(Action<IWaverlessBuilder>? more = null)
        where T : class, IEntity<T>
    {
        var node = await TestNode.StartAsync(
            more
                + (
                    w =>
                        w.ConfigureApp("e", app => app.Partitions(2))
                            .AddFunction(
                                "e/count",
                                async (FunctionContext context) =>
                                {
                                    var refused = await Record.ExceptionAsync(async () =>
                                        await context.Query<T>().CountAsync()
                                    );
                                    _seen.Writer.TryWrite(refused?.Message ?? "counted");
                                },
                                f => f.Rpc().OnMessage().Reads<T>()
                            )
                            .AddWorkflow(
                                "e/flow",
                                async (WorkflowContext flow, string _) =>
                                {
                                    await flow.WaitForEvent("go");
                                    await flow.Call("count");
                                }
                            )
                ),
            TestNode.Settings(("DataFolder", _folder["data"]))
        );
        await Eventually.HoldsAsync(() => !node.Node.Layouts.Changes.Any());
        return node;
    }

    public sealed record Visitor(int Shop, int User);
}
