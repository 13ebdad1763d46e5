using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting.Support;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Waverless.Hosting.Entities;

public sealed class KeyChangeTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(null)]
    [InlineData("user")]
    public async Task Idempotency_keys_hold_when_the_partition_key_is_removed_or_changed(
        string? key
    )
    {
        string first;
        await using (var before = await StartAsync("tenant"))
        {
            first = await SendOnceAsync(before, "acme", "ann");
        }

        await using var node = await StartAsync(key);

        Assert.Equal(first, await SendOnceAsync(node, "acme", "ann"));
        Assert.Equal("cmj..", await node.Store("e").GetTextAsync("d_acme_ann"));
        await SendOnceAsync(node, "globex", "bob");
        Assert.Equal("cmj.", await node.Store("e").GetTextAsync("d_globex_bob"));
    }

    [Fact]
    public async Task Equal_calls_of_two_keys_do_not_share_a_response_after_a_change_of_the_key()
    {
        await using (var before = await StartAsync("tenant"))
        {
            await CallAsync(before, "acme", "old");
            await CallAsync(before, "globex", "old");
            await CallAsync(before, "acme", "single");
            await EnqueueAsync(before, "acme");
        }

        await using var node = await StartAsync("user");
        await Task.Delay(5);

        Assert.Contains("for another key", (await CallAsync(node, "ann", "old")).Error);
        Assert.Contains("for another key", (await CallAsync(node, "ann", "single")).Error);
        var refusal = await Assert.ThrowsAsync<KvWriteException>(() => EnqueueAsync(node, "ann"));
        Assert.Contains("for another key", refusal.Message);
        Assert.Equal("ann", (await CallAsync(node, "ann", "new")).Text);
        Assert.Equal("bob", (await CallAsync(node, "bob", "new")).Text);

        static async Task<string> EnqueueAsync(TestNode node, string key) =>
            await node.Node.Jobs.EnqueueAsync(
                "e/key",
                "{}"u8.ToArray(),
                new() { PartitionKey = key, IdempotencyKey = "job" }
            );

        static ValueTask<InvocationResult> CallAsync(TestNode node, string key, string once) =>
            node.Invoker.InvokeAsync(
                new InvocationRequest("e/key", Payload.FromText(""))
                {
                    PartitionKey = key,
                    IdempotencyKey = once,
                }
            );
    }

    [Fact]
    [ExpectsLog(LogId.TriggersPaused)]
    public async Task Waiting_messages_and_jobs_take_a_changed_key_from_their_payload_in_order()
    {
        var users = Enumerable.Range(0, 12).Select(number => $"u{number}").ToList();
        await using (var before = await StartAsync("tenant"))
        {
            await before.Store("e").SetTextAsync("d_acme_ann", "");
            await before.Node.Triggers.PauseAsync();
            foreach (var user in users)
            {
                await SendAsync(before, new("acme", user, "1"));
                await before.Node.Jobs.EnqueueAsync(
                    "e/hit",
                    new Hit("acme", user, "2").Json(),
                    new() { OrderingKey = "o" }
                );
            }
        }

        await using var node = await StartAsync("user");
        foreach (var user in users)
        {
            await SendAsync(node, new("acme", user, "3"));
        }

        await node.Node.Triggers.ResumeAsync();
        foreach (var user in users)
        {
            await Eventually.HoldsAsync(async () =>
                await node.Store("e").GetTextAsync($"d_acme_{user}") == "123"
            );
        }
    }

    [Fact]
    public async Task A_workflow_that_a_key_trigger_started_gets_the_key_of_its_data_key()
    {
        await using (var before = await StartAsync(key: null))
        {
            await before.Store("e").SetTextAsync("wd_acme_ann", "");
            await Eventually.HoldsAsync(async () =>
                await before.Store("e").GetTextAsync("d_acme_ann") == "w"
            );
        }

        await using var node = await StartAsync("tenant");
        var flows = node.Node.Workflows;
        var id = Assert.Single((await flows.ListAsync(new())).Workflows).Id;
        await flows.RaiseEventAsync("e/flow", id, "go");
        var ended = await flows.WaitAsync("e/flow", id);

        Assert.Equal((WorkflowState.Succeeded, "acme"), (ended!.State, ended.PartitionKey));
        Assert.Equal("done", await node.Store("e").GetTextAsync("d_acme_ann"));
    }

    [FullRunTheory]
    [InlineData("job", "job", null)]
    [InlineData("job", "job", "user")]
    [InlineData("message", "message", "user")]
    [InlineData("call", "job", null)]
    [InlineData("job", "call", null)]
    public async Task Work_that_may_have_run_under_an_earlier_key_is_rejected(
        string first,
        string second,
        string? key
    )
    {
        await using (var before = await StartAsync("tenant"))
        {
            Assert.Null(await FindErrorAsync(before, first, "acme"));
            Assert.Null(await FindErrorAsync(before, first, "globex"));
        }

        await using var node = await StartAsync(key);
        Assert.Contains("for another key", await FindErrorAsync(node, second, key));

        static async Task<string?> FindErrorAsync(TestNode node, string kind, string? key)
        {
            var request = new InvocationRequest("e/key", Payload.FromText(""))
            {
                PartitionKey = key,
                IdempotencyKey = "once",
                Trigger = TriggerKind.Http,
            };
            var batch = new KvBatch().Enqueue(
                "key",
                [],
                new MessageOptions { PartitionKey = key, IdempotencyKey = "once" }
            );
            return kind switch
            {
                "call" => (await node.Invoker.InvokeAsync(request)).Error,
                "job" => (await node.Node.Detached.EnqueueAsync(request, default)).Failure?.Error,
                _ => (await node.Store("e").CommitAsync(batch)).Reason,
            };
        }
    }

    private static async Task SendAsync(TestNode node, Hit hit, string? once = null)
    {
        var options = new MessageOptions { OrderingKey = "o", IdempotencyKey = once };
        var result = await node.Store("e")
            .CommitAsync(new KvBatch().Enqueue("hit", hit.Json(), options));
        Assert.True(result.IsCommitted, result.Reason);
    }

    /// <summary>Repeats a batch, a call, a message and a job, and then appends a full stop.</summary>
    private static async Task<string> SendOnceAsync(TestNode node, string tenant, string user)
    {
        var jobs = node.Node.Jobs;
        var batch = await node.Store("e")
            .CommitAsync(new KvBatch { IdempotencyKey = "b" }.Set($"d_{tenant}_{user}", ""u8));
        Assert.True(batch.IsCommitted, batch.Reason);
        var call = await node.Invoker.InvokeAsync(
            new InvocationRequest(
                "e/hit",
                Payload.FromText(JsonSerializer.Serialize(new Hit(tenant, user, "c")))
            )
            {
                IdempotencyKey = "c",
            }
        );
        Assert.True(call.IsCompleted, call.Error);
        await SendAsync(node, new(tenant, user, "m"), "m");
        var job = await jobs.EnqueueAsync(
            "e/hit",
            new Hit(tenant, user, "j").Json(),
            new() { OrderingKey = "o", IdempotencyKey = "j" }
        );
        await jobs.WaitAsync(
            await jobs.EnqueueAsync(
                "e/hit",
                new Hit(tenant, user, ".").Json(),
                new() { OrderingKey = "o" }
            )
        );
        return job;
    }

    private static async Task AppendAsync(Hit hit, FunctionContext context)
    {
        var key = $"d_{hit.Tenant}_{hit.User}";
        await context.SetTextAsync(key, await context.GetTextAsync(key) + hit.Text);
    }

    private async Task<TestNode> StartAsync(string? key)
    {
        const string Pattern = "d_{tenant}_{user}";
        var node = await TestNode.StartAsync(
            w =>
                w.ConfigureApp("e", app => app.Partitions(key is null ? 1 : 4))
                    .AddFunction(
                        "e/hit",
                        AppendAsync,
                        f =>
                            (key is null ? f : f.PartitionBy(key))
                                .Rpc()
                                .OnMessage()
                                .Reads(Pattern)
                                .Writes(Pattern)
                    )
                    .AddFunction(
                        "e/key",
                        (FunctionContext context) => context.PartitionKey ?? "",
                        f => f.Rpc().OnMessage()
                    )
                    .AddWorkflow(
                        "e/flow",
                        async (WorkflowContext flow, string data) =>
                        {
                            flow.Write(new KvBatch().Set(data[1..], "w"u8));
                            await flow.WaitForEvent("go");
                            flow.Write(new KvBatch().Set(data[1..], "done"u8));
                        },
                        f => f.OnNew($"w{Pattern}").Writes(Pattern)
                    ),
            TestNode.Settings(("DataFolder", _folder["data"]))
        );
        await Eventually.HoldsAsync(() => !node.Node.Layouts.Changes.Any());
        return node;
    }

    public sealed record Hit(string Tenant, string User, string Text)
    {
        public byte[] Json() => JsonSerializer.SerializeToUtf8Bytes(this);
    }
}
