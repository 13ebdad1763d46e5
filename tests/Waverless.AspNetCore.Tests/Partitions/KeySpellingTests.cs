using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.AspNetCore.Hosts;
using Waverless.Flow;
using Waverless.Hosting.Support;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Timers;

namespace Waverless.AspNetCore.Partitions;

/// <summary>A key without a type stores 007 as it was sent, and an integer key stores it as 7.</summary>
public sealed class KeySpellingTests : IDisposable
{
    private static readonly NamedTimer Daily = new(
        "t",
        "note",
        FunctionTimer.Every(TimeSpan.FromDays(1))
    );

    private readonly TempFolder _folder = new();
    private readonly ConcurrentQueue<string> _notes = new();
    private int _runs;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Idempotent_work_is_not_repeated_after_its_key_has_got_a_type()
    {
        Assert.Equal(await RunAsync(isTyped: false), await RunAsync(isTyped: true));
        Assert.Equal(
            ["batch", "given", "inherited", "payload"],
            _notes.Where(one => !one.StartsWith("end", StringComparison.Ordinal)).Order()
        );

        async Task<string?[]> RunAsync(bool isTyped)
        {
            await using var node = await StartAsync(isTyped);
            var store = node.Services.GetRequiredKeyedService<IKvStore>("a");
            var options = new MessageOptions { PartitionKey = "007", OrderingKey = "o" };
            var call = await node
                .Services.GetRequiredService<IFunctionInvoker>()
                .InvokeAsync(new("a/count") { PartitionKey = "007", IdempotencyKey = "call" });
            Assert.True(call.IsCompleted, call.Error);
            string?[] results =
            [
                call.Text,
                await PostAsync(node, "count", "request"),
                await PostAsync(node, "count", "later", isJob: true),
                await node
                    .Services.GetRequiredService<IJobs>()
                    .EnqueueAsync(
                        "a/count",
                        default,
                        new() { PartitionKey = "007", IdempotencyKey = "job" }
                    ),
            ];
            Assert.Equal(isTyped ? "7" : "007", await PostAsync(node, "send"));
            await store.EnqueueTextAsync(
                "note",
                "given",
                options with
                {
                    IdempotencyKey = "given",
                }
            );
            await store.CommitAsync(
                new KvBatch { IdempotencyKey = "batch" }.Enqueue("note", "batch"u8, options)
            );
            await store.EnqueueTextAsync(
                "named",
                """{"shop":"007","text":"payload"}""",
                new() { IdempotencyKey = "payload", OrderingKey = "o" }
            );

            // A repeated message would run before these two.
            await store.EnqueueTextAsync("note", $"end{isTyped}", options);
            await store.EnqueueTextAsync("named", $$"""{"text":"end{{isTyped}}"}""", options);
            await Eventually.HoldsAsync(() => _notes.Count(one => one == $"end{isTyped}") == 2);
            return results;
        }
    }

    [Fact]
    public async Task A_function_cannot_change_a_respelled_timer_until_host_code_moves_it()
    {
        await using (var first = await StartAsync(isTyped: false))
        {
            await first
                .Services.GetRequiredKeyedService<ITimers>("a")
                .ForKey("007")
                .SetAsync(Daily);
        }

        await using var node = await StartAsync(isTyped: true);
        var timers = node.Services.GetRequiredKeyedService<ITimers>("a");
        Assert.Contains("ForKey(\"007\")", await PostAsync(node, "stop"));
        var invoker = node.Services.GetRequiredService<IFunctionInvoker>();
        await Eventually.HoldsAsync(async () =>
            (await invoker.InvokeAsync(new("a/stop") { PartitionKey = "7" })).Text.Contains(
                "ForKey(\"007\")",
                StringComparison.Ordinal
            )
        );

        await timers.ForKey("007").SetAsync((await timers.ForKey("007").GetAsync("t"))!.Timer);
        Assert.Single(await timers.ListAsync());
        Assert.Equal("stopped", await PostAsync(node, "stop"));
        Assert.Empty(await timers.ListAsync());
    }

    [Fact]
    public async Task A_rule_applies_to_all_spellings_of_its_key()
    {
        await using var node = await StartAsync(isTyped: true);
        var flow = node.Services.GetRequiredService<IFlowControl>();
        var rules = node.Services.GetRequiredService<Node>().RuleStore.Rules;
        var function = new FunctionAddress("a", "note");
        Assert.Equal(3, rules.WeightOf(function, "9"));

        await flow.PauseAsync(FlowTarget.ForKey("007"));
        Assert.True(rules.IsPaused(function, "7"));
        Assert.False(rules.IsPaused(function, "8"));
        Assert.False(rules.IsPaused(new("untyped", "note"), "7"));

        await flow.ResumeAsync(FlowTarget.ForKey("7"));
        Assert.Empty(await flow.ListRulesAsync());
    }

    [Fact]
    public async Task The_spelling_of_a_call_reaches_the_node_that_runs_it()
    {
        await using var cluster = await WebCluster.StartAsync(
            2,
            w =>
                w.ConfigureApp("a", app => app.Partitions(8))
                    .AddFunction(
                        "a/spell",
                        (FunctionContext context) => KeySpellings.OtherOf(context.Call) ?? "none",
                        f => f.Post().PartitionBy("shop", header: "X-Shop").Reads<ShopRow>()
                    )
        );

        foreach (var node in new[] { 1, 2 })
        {
            var invoker = cluster.ServicesOf(node).GetRequiredService<IFunctionInvoker>();
            var result = await invoker.InvokeAsync(new("a/spell") { PartitionKey = "007" });
            Assert.Equal("007", result.Text);
        }
    }

    private static async Task<string> PostAsync(
        WebNode node,
        string function,
        string? once = null,
        bool isJob = false
    )
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"/a/{function}");
        request.Headers.Add("X-Shop", "007");
        if (once is not null)
        {
            request.Headers.Add("Idempotency-Key", once);
        }

        if (isJob)
        {
            request.Headers.Add("Prefer", "respond-async");
        }

        using var response = await node.Client.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return isJob ? response.Headers.Location!.ToString() : text;
    }

    private Task<WebNode> StartAsync(bool isTyped)
    {
        void Key(FunctionBuilder f)
        {
            f.Post().OnMessage().PartitionBy("shop", header: "X-Shop").Sends("note");
            if (isTyped)
            {
                f.Reads<ShopRow>();
            }
        }

        return WebNode.StartAsync(
            w =>
                w.Configure(options => options.DataFolder = _folder["data"])
                    .ConfigureApp("a", app => app.Partitions(8))
                    .AddFunction("a/count", () => Interlocked.Increment(ref _runs), Key)
                    .AddFunction(
                        "a/note",
                        (string text) => _notes.Enqueue(text),
                        f => f.OnMessage()
                    )
                    .AddFunction(
                        "a/named",
                        (Note note) => _notes.Enqueue(note.Text),
                        f => f.OnMessage().PartitionBy("shop")
                    )
                    .AddFunction(
                        "a/send",
                        async (FunctionContext context) =>
                        {
                            var options = new MessageOptions
                            {
                                IdempotencyKey = "inherited",
                                OrderingKey = "o",
                            };
                            await context.CommitAsync(
                                new KvBatch().Enqueue("note", "inherited"u8, options)
                            );
                            return context.PartitionKey;
                        },
                        Key
                    )
                    .AddFunction(
                        "a/stop",
                        async (FunctionContext context) =>
                            (
                                await Record.ExceptionAsync(async () =>
                                    await context.DeleteTimerAsync("t")
                                )
                            )?.Message
                            ?? "stopped",
                        Key
                    ),
            build: host =>
            {
                host.Configuration["Waverless:FairnessWeights:009"] = "3";
            }
        );
    }

    public sealed record Note(string? Shop, string Text);
}
