using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Timers;
using Waverless.Workflows;

namespace Waverless.Testing;

[Entity("desk_{Tenant}_{Id}", PartitionBy = nameof(Tenant))]
internal sealed partial record TenantDesk(string Tenant, int Id);

/// <summary>Messages, timers and workflows in an app with partition keys.</summary>
public sealed class PartitionedWorkTests
{
    [Theory]
    [InlineData("""{"tenant":""}""", "is empty")]
    [InlineData("""{"tenant":"a","Tenant":"b"}""", "more than once")]
    [InlineData("""{"tenant":{}}""", "is not valid")]
    [ExpectsLog(LogId.WorkflowFailed, LogId.EventFailed, LogId.DeadLetter)]
    public async Task Work_with_an_invalid_key_is_rejected_and_inherits_none(
        string json,
        string error
    )
    {
        var payload = Encoding.UTF8.GetBytes(json);
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddFunction(
                    "shop/f",
                    (TenantDesk desk) => { },
                    f => f.OnMessage().PartitionBy("tenant").Reads("k_{tenant}")
                )
                .AddWorkflow(
                    "shop/flow",
                    async (WorkflowContext flow, int _) =>
                    {
                        await flow.Call("shop/f", new ReadOnlyMemory<byte>(payload));
                    }
                )
        );
        var (store, flows) = (host.Store("shop"), host.Services.GetRequiredService<IWorkflows>());
        static KvBatch OfA() => new KvBatch().Set("k_a", "1"u8);

        var id = await flows.StartAsync("shop/flow", 0, new WorkflowOptions { PartitionKey = "a" });
        await Assert.ThrowsAsync<FailedEventsException>(() => host.RunUntilIdleAsync());

        Assert.Contains(error, (await flows.FindAsync("shop/flow", id))!.Error);
        Assert.Contains(
            error,
            (await store.CommitAsync(OfA().SetTimer(Later(host).WithText(json)))).Reason
        );

        // In a batch of host code, only the message is rejected, as a dead letter.
        await store.CommitAsync(OfA().Enqueue("f", payload)).EnsureCommittedAsync();
        var failure = await Assert.ThrowsAsync<FailedEventsException>(() =>
            host.RunUntilIdleAsync()
        );
        Assert.Contains(error, Assert.Single(failure.DeadLetters).LastError?.Text);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [ExpectsLog(LogId.EventFailed, LogId.FunctionThrew)]
    public async Task An_ordering_key_delays_only_the_messages_of_its_partition_key(int delayMs)
    {
        var (done, isBroken) = (new System.Collections.Concurrent.ConcurrentQueue<string>(), true);
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.ConfigureApp("shop", app => app.Partitions(1))
                .AddFunction(
                    "shop/f",
                    (TenantDesk desk) =>
                        done.Enqueue(
                            isBroken && desk is ("a", 1)
                                ? throw new IOException("Broken.")
                                : $"{desk.Tenant}{desk.Id}"
                        ),
                    f => f.OnMessage().PartitionBy("tenant")
                )
        );
        var batch = new KvBatch();
        foreach (var (tenant, id) in new[] { ("a", 1), ("a", 2), ("b", 1), ("b", 2) })
        {
            batch.Enqueue(
                "f",
                Encoding.UTF8.GetBytes($$"""{"tenant":"{{tenant}}","id":{{id}}}"""),
                TimeSpan.FromMilliseconds(delayMs),
                orderingKey: "same"
            );
        }

        await host.Store("shop").CommitAsync(batch);
        await host.AdvanceAsync(TimeSpan.FromMilliseconds(2));
        isBroken = false;
        await host.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(["b1", "b2", "a1", "a2"], done);
    }

    [Fact]
    public async Task A_list_of_timers_has_those_of_all_keys()
    {
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddFunction("shop/f", () => { }, f => f.OnMessage().Reads<TenantDesk>())
        );
        var timers = host.Services.GetRequiredKeyedService<ITimers>("shop");
        string?[] keys = [null, "a", "b", "c", "d"];
        foreach (var key in keys)
        {
            await (key is null ? timers : timers.ForKey(key)).SetAsync(Later(host));
        }

        var first = await timers.ListAsync(limit: 3);

        Assert.Equal(3, first.Count);
        Assert.Equal(
            keys,
            first.Concat(await timers.ListAsync(first[^1])).Select(timer => timer.PartitionKey)
        );
    }

    [Fact]
    [ExpectsLog(LogId.WorkflowFailed)]
    public async Task A_workflow_cannot_continue_with_the_input_of_another_key()
    {
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddWorkflow(
                "shop/flow",
                (WorkflowContext flow, TenantDesk desk) =>
                {
                    flow.ContinueAsNew(new TenantDesk(desk.Id == 0 ? "a" : "b", 1));
                    return Task.CompletedTask;
                },
                f => f.PartitionBy("tenant").FailsOn<ArgumentException>()
            )
        );
        var flows = host.Services.GetRequiredService<IWorkflows>();

        var id = await flows.StartAsync("shop/flow", new TenantDesk("a", 0));
        await Assert.ThrowsAsync<FailedEventsException>(() => host.RunUntilIdleAsync());

        var workflow = (await flows.FindAsync("shop/flow", id))!;
        Assert.Equal(1, workflow.Continuations);
        Assert.Matches("key 'a', but .* is 'b'", workflow.Error);
    }

    [Fact]
    public async Task A_placeholder_with_the_name_of_an_entitys_key_is_partitioned()
    {
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddFunction(
                "shop/f",
                async (TenantDesk desk, FunctionContext context) =>
                    await context.SetTextAsync(
                        $"last_{desk.Tenant}",
                        context.PartitionKey ?? "none"
                    ),
                f => f.OnSet("desk_{}_{}").Writes("last_{tenant}")
            )
        );

        await host.Store("shop").SaveAsync(new TenantDesk("a", 1));
        await host.RunUntilIdleAsync();

        Assert.Equal("a", await host.Store("shop").GetTextAsync("last_a"));
    }

    [Fact]
    public async Task A_pattern_that_is_wider_than_a_partitioned_one_includes_unpartitioned_keys()
    {
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddFunction(
                    "shop/set",
                    async (string key, FunctionContext context) =>
                        await context.SetTextAsync(key, ""),
                    f => f.OnMessage().Reads<TenantDesk>().Writes("desk_{*}")
                )
                .AddFunction(
                    "shop/scan",
                    async (FunctionContext context) =>
                        await context.ScanAsync("desk_a_").CountAsync(),
                    f => f.Reads("desk_{*}")
                )
        );

        await host.Store("shop")
            .CommitAsync(
                new KvBatch().Enqueue("set", "desk_a_1_x"u8).Enqueue("set", "desk_a_2_x"u8)
            );
        await host.RunUntilIdleAsync();

        Assert.Equal(
            2,
            (await host.Store("shop").ScanAsync(KvRange.Prefix("desk_a_"))).Entries.Count
        );
        var refusal = await Assert.ThrowsAsync<InvocationRefusedException>(() =>
            host.Invoke("shop/scan")
        );
        Assert.Contains("each read pattern", refusal.Message);
    }

    private static NamedTimer Later(WaverlessTestHost host) =>
        new("later", "f", FunctionTimer.Once(host.Time.GetUtcNow().AddDays(1)));
}
