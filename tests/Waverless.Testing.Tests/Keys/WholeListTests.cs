using Microsoft.Extensions.DependencyInjection;
using Waverless.Flow;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Search;
using Waverless.Tenancy;
using Waverless.Workflows;

namespace Waverless.Testing.Keys;

/// <summary>A list without a limit is complete, or throws.</summary>
public sealed class WholeListTests
{
    private static readonly KvRange Items = KvRange.Prefix("item_");

    [Theory]
    [InlineData(1000, 1, false)]
    [InlineData(2001, 1, false)]
    [InlineData(1001, 1, true)]
    [InlineData(12, 1 << 20, false)]
    public async Task Each_kind_of_scan_returns_all_keys_in_order(
        int count,
        int bytes,
        bool hasTenants
    )
    {
        string[] keys = [.. Enumerable.Range(0, count).Select(number => $"item_{number:D4}")];
        await using var host = await WaverlessTestHost.StartAsync(w =>
            (hasTenants ? w.UseTenants(_ => { }) : w).AddFunction(
                "shop/scan",
                async (FunctionContext context, IKvStore joined) =>
                {
                    Assert.Equal(keys, KeysOf((await context.ScanAsync(Items)).Entries));
                    await ExpectAsync(joined, keys);
                },
                f => f.Rpc().Reads("item_{}")
            )
        );
        using var tenant = hasTenants ? TenantScope.Begin("acme") : null;
        var store = host.Store("shop");
        await store.CommitManyAsync(keys, (batch, key) => batch.Set(key, new byte[bytes]));

        await ExpectAsync(store, keys);
        await host.Invoke("shop/scan");
    }

    [FullRunTheory]
    [InlineData(100_000, 0)]
    [InlineData(63, 1 << 20)]
    public async Task A_scan_beyond_the_limits_throws_but_pages_and_deletions_continue(
        int count,
        int bytes
    )
    {
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddFunction("shop/none", () => { }, f => f.Rpc())
        );
        var store = host.Store("shop");
        await store.CommitManyAsync(
            Enumerable.Range(0, count),
            (batch, number) => batch.Set($"item_{number}", new byte[bytes])
        );
        Assert.Equal(count, (await store.ScanAsync(Items)).Entries.Count);

        await store.SetAsync("item_last", new byte[bytes]);

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(async () =>
            await store.ScanAsync(Items)
        );
        Assert.Contains("Set a limit", refusal.Message, StringComparison.Ordinal);
        Assert.NotNull((await store.ScanAsync(Items with { Limit = 2 })).Next);
        Assert.Equal(count + 1, await store.DeleteRangeAsync(Items));
    }

    [FullRunFact]
    [ExpectsLog(Faults.Functions)]
    public async Task Lists_of_work_have_all_pages_unless_they_name_a_limit()
    {
        const int Count = JobQuery.PageMax + 1;
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddFunction(
                    "shop/fail",
                    void () => throw new IOException(),
                    f => f.OnMessage().Retry(attempts: 1)
                )
                .AddFunction("shop/wait", () => { }, f => f.OnMessage())
                .AddWorkflow("shop/flow", (WorkflowContext flow, int _) => Task.CompletedTask)
        );
        var jobs = host.Services.GetRequiredService<IJobs>();
        var workflows = host.Services.GetRequiredService<IWorkflows>();
        var search = host.Services.GetRequiredService<IWorkSearch>();
        await host.Flow.PauseAsync(FlowTarget.ForFunction("shop/wait"));
        for (var number = 0; number < Count; number++)
        {
            await jobs.EnqueueAsync("shop/wait");
            await workflows.StartAsync("shop/flow", number);
            await host.Store("shop").EnqueueTextAsync("fail", "");
        }

        await Assert.ThrowsAsync<FailedEventsException>(() => host.RunUntilIdleAsync());

        Assert.Equal(Count, (await jobs.ListAsync()).Jobs.Count);
        Assert.Equal(Count, (await workflows.ListAsync()).Workflows.Count);
        Assert.Equal(Count, (await search.ListJobsAsync(new())).Jobs.Count);
        Assert.Equal(Count, (await search.ListWorkflowsAsync(new())).Workflows.Count);
        Assert.Equal(
            Count,
            (await host.DeadLetters.ListAsync(new() { App = "shop" })).Letters.Count
        );
        Assert.Equal(Count, (await host.Flow.ListWaitingAsync(new("shop/wait"))).Events.Count);
        Assert.Equal(100, (await jobs.ListAsync(new() { Limit = 100 })).Jobs.Count);
    }

    private static IEnumerable<string> KeysOf(IEnumerable<KvEntry> entries) =>
        entries.Select(entry => entry.Key.ToString());

    private static async Task ExpectAsync(IKvStore store, string[] keys)
    {
        var page = await store.ScanAsync(Items);
        var reversed = await store.ScanAsync(new KvScan { Range = Items with { Reverse = true } });

        Assert.Equal(keys, KeysOf(page.Entries));
        Assert.Equal(keys, KeysOf(reversed.Entries.Reverse()));
        Assert.Null(page.Next);
        Assert.Null(reversed.Continuation);
    }
}
