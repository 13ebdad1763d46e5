using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Functions;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Tenancy;
using Waverless.Testing.Guests;
using Waverless.Workflows;

namespace Waverless.Testing.Tenancy;

public sealed class TenantKeyTests
{
    [Theory]
    [InlineData(1, CommitMode.Atomic)]
    [InlineData(8, CommitMode.Atomic)]
    [InlineData(8, CommitMode.Immediate)]
    public async Task Pages_of_a_scan_contain_exactly_the_keys_of_the_tenant_in_order(
        int partitions,
        CommitMode commit
    )
    {
        await using var crm = await Crm.StartAsync(partitions, commit);
        string[] shared = ["k_1_all", "k_4_all", "k_z_all"];
        static string[] KeysOf(string t) =>
            ["k_1", "k_2", $"k_2.{t}", $"k_3.{t}", $"k_9.{t}", $"k_{t}:1", $"k_{t}:2", $"k_x{t}"];
        await crm.Store.CommitManyAsync(shared, (batch, key) => batch.Set(key, "v"u8));
        await Crm.ForBothAsync(async tenant =>
            await crm.Store.CommitManyAsync(KeysOf(tenant), (batch, key) => batch.Set(key, "v"u8))
        );

        await Crm.ForBothAsync(async tenant =>
        {
            await CheckPagesAsync(
                [.. shared, .. KeysOf(tenant)],
                range => crm.Store.ScanAsync(range)
            );
            await crm.RunAsync(async context =>
            {
                await context.CommitAsync(
                    new KvBatch().Delete("k_1").Set("k_5", "v"u8).Set($"k_5.{tenant}", "v"u8)
                );
                string[] expected = [.. shared, .. KeysOf(tenant)[1..], "k_5", $"k_5.{tenant}"];
                await CheckPagesAsync(expected, context.ScanAsync);
                await CheckPagesAsync(expected, range => crm.Store.ScanAsync(range));
            });
            Assert.Equal(12, (await crm.Store.ScanAsync(KvRange.Prefix(default))).Entries.Count);
            Assert.Equal(2, await crm.Store.DeleteRangeAsync(KvRange.Prefix("k_2")));
        });
    }

    [Theory]
    [InlineData("a", 2)]
    [InlineData("ab", 1)]
    public async Task A_scan_conflicts_only_with_writes_of_its_tenant(string writer, int expected)
    {
        await using var crm = await Crm.StartAsync(1);
        var (scanned, written, runs) = (new TaskCompletionSource(), new TaskCompletionSource(), 0);
        var running = Crm.AsAsync(
            "a",
            () =>
                crm.RunAsync(async context =>
                {
                    runs++;
                    await context.ScanAsync(KvRange.Prefix("k_"));
                    scanned.TrySetResult();
                    await written.Task;
                    await context.SetTextAsync("k_sum", "0");
                })
        );

        await Task.WhenAny(scanned.Task, running);
        await Crm.AsAsync(writer, async () => await crm.Store.SetTextAsync("k_new", "1"));
        written.SetResult();
        await running;

        Assert.Equal(expected, runs);
    }

    [Fact]
    public async Task Code_cannot_use_keys_outside_its_view()
    {
        await using var crm = await Crm.StartAsync(8);
        async Task RefusedAsync(string key, string reason) =>
            Assert.Contains(
                reason,
                (
                    await Assert.ThrowsAsync<InvalidOperationException>(async () =>
                        await crm.Store.SetTextAsync(key, "")
                    )
                ).Message
            );

        await RefusedAsync("k_1", "TenantScope.Begin");
        await RefusedAsync("k_1.a", "TenantScope.Begin");
        await Assert.ThrowsAsync<InvalidOperationException>(async () =>
            await crm.Store.ScanAsync(KvRange.Prefix(default))
        );
        using (TenantScope.BeginAcross())
        {
            await RefusedAsync("k_1", "TenantScope.Begin");
            await RefusedAsync("~tenant/a/k_1_all", "no prefix");
            await crm.Store.SetTextAsync("~tenant/a/k_1", "given");
        }

        using var scope = TenantScope.Begin("a");
        Assert.Equal("given", await crm.Store.GetTextAsync("k_1"));
        await RefusedAsync("k_1_all", "shared");
        await RefusedAsync("k_1.ab", "does not belong");
        await RefusedAsync("~index/deal_*_*/.ready", "does not belong");
        await RefusedAsync("~tenant/a/k_1", "reserved");
        await crm.RunAsync(async context =>
        {
            foreach (
                var key in new[] { "k_1.ab", "~tenant/ab/k_1", "@crm/~tenant/ab/k_1", "undeclared" }
            )
            {
                await Assert.ThrowsAsync<InvocationRefusedException>(async () =>
                    await context.GetTextAsync(key)
                );
            }
        });
    }

    [Fact]
    public async Task Blobs_locks_watches_and_tokens_belong_to_one_tenant()
    {
        await using var crm = await Crm.StartAsync(
            1,
            add: waverless =>
                waverless.AddFunction(
                    "crm/file",
                    () => FunctionResponse.Blob("k_blob"),
                    f => f.Rpc().Reads("k_blob")
                )
        );
        var (store, scan) = (crm.Store, new KvScan { Range = KvRange.Prefix("k_", 1) });
        var (tokens, locks) = (new List<string?>(), new List<KvLock>());
        await store.SetTextAsync("k_z_all", "");
        var start = await store.GetPartitionRevisionAsync(0);

        await Crm.ForBothAsync(async tenant =>
        {
            locks.Add(await store.LockAsync("k_1"));
            Assert.Equal("k_1", $"{locks[^1].Key}");
            var value = Encoding.UTF8.GetBytes(tenant);
            Assert.True(
                (
                    await store.CommitAsync(
                        new KvBatch().RequireLock(locks[^1]).RequireAbsent("k_1").Set("k_1", value)
                    )
                ).IsCommitted
            );
            await crm.RunAsync(async context =>
                await context.SetBlobAsync("k_blob", new MemoryStream(value))
            );
            tokens.Add((await store.ScanAsync(scan)).Continuation);
        });

        await Crm.ForBothAsync(async tenant =>
        {
            var change = await store.WatchPartitionAsync(0, start).FirstAsync();
            Assert.Equal(
                $"k_1={tenant}",
                $"{change.Key}={Encoding.UTF8.GetString(change.Value!.Value.Span)}"
            );
            Assert.Equal(
                [$"k_1={tenant}", $"k_blob={tenant}"],
                (await store.GetManyAsync(["k_1", "k_blob"])).Select(entry =>
                    $"{entry?.Key}={Encoding.UTF8.GetString(entry!.Value.Value.Span)}"
                )
            );
            Assert.Equal(tenant, (await crm.Host.Invoke("crm/file")).Text);
            Assert.Equal(
                "k_blob",
                $"{(await store.ScanAsync(scan with { Continuation = tokens[0] })).Entries[0].Key}"
            );
            await Assert.ThrowsAsync<StorageException>(async () =>
                await store.ScanAsync(scan with { Continuation = tokens[1] })
            );
            tokens.Reverse();
        });
        await Task.WhenAll(locks.Select(held => held.DisposeAsync().AsTask()));
    }

    [Theory]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    [InlineData(1)]
    [InlineData(8)]
    public async Task Triggers_run_for_the_tenant_of_the_key_and_see_its_name(int partitions)
    {
        static async Task<string> Read(FunctionContext context) =>
            $"{context.Events[0].Key}={await context.GetTextAsync(context.GetKey())}";
        static async Task<string> List(FunctionContext context) =>
            $"{await Read(context)} "
            + Assert.Single((await context.ScanAsync(KvRange.Prefix("@crm/t_"))).Entries).Key;
        await using var crm = await Crm.StartAsync(
            partitions,
            add: waverless =>
                waverless
                    .Share("crm", "t_{}", "other", KeyOperations.Get)
                    .Share("crm", "t_{}", "plain", KeyOperations.Get)
                    .AddFunction("crm/set", Read, f => f.OnNew("t_{}"))
                    .AddFunction("crm/batch", Read, f => f.OnSet("t_{}").Batch(8, TimeSpan.Zero))
                    .AddFunction(
                        "crm/gone",
                        (int id, FunctionContext context) => $"{id} {context.PartitionKey}",
                        f => f.OnDelete("t_{id}")
                    )
                    .AddFunction("crm/all", Read, f => f.OnAllKeys("t_{}", "u_{}"))
                    .AddFunction(
                        "crm/parts",
                        (string id, FunctionContext context) => $"{id} {context.PartitionKey}",
                        f => f.OnAllParts("p_{id}_{n}", 2)
                    )
                    .AddFunction(
                        "crm/fail",
                        () => InvocationResult.Fail(InvocationStatus.Failed, "no"),
                        f => f.OnSet("u_{}").Retry(1)
                    )
                    .AddFunction(
                        "crm/failed",
                        (FunctionContext context) =>
                            $"{context.GetFailedEvent().Key} {context.PartitionKey}",
                        f => f.OnDeadLetter("fail")
                    )
                    .AddWorkflow(
                        "crm/flow",
                        async (WorkflowContext flow, string key) =>
                        {
                            flow.Write(new KvBatch().Set("seen", "at "u8));
                            await flow.Sleep(TimeSpan.FromSeconds(1));
                            await flow.Step(
                                "append",
                                async () =>
                                {
                                    var store = flow.Services.GetRequiredService<IKvStore>();
                                    await store.SetTextAsync(
                                        "seen",
                                        await store.GetTextAsync("seen") + key
                                    );
                                }
                            );
                        },
                        f => f.OnSet("t_{}").Reads("seen").Writes("seen")
                    )
                    .AddFunction("other/set", List, f => f.OnSet("@crm/t_{}").Reads("@crm/t_{}"))
                    .AddFunction("plain/set", List, f => f.OnSet("@crm/t_{}").Reads("@crm/t_{}"))
        );
        IEnumerable<string> Results(string function) =>
            crm
                .Host.Invocations.Of(function)
                .Select(run => run.Result.Text)
                .Order(StringComparer.Ordinal);

        await Crm.AsAsync(
            "a",
            async () =>
                await crm.Store.CommitAsync(
                    new KvBatch()
                        .Set("t_1", "a"u8, TimeSpan.FromMinutes(1))
                        .Set("u_1", ""u8)
                        .Set("p_1_1", ""u8)
                        .Set("p_1_2", ""u8)
                )
        );
        using (TenantScope.BeginAcross())
        {
            await crm.Store.CommitAsync(
                new KvBatch().Set("~tenant/ab/t_1", "ab"u8).Set("~tenant/ab/p_1_3", ""u8)
            );
        }

        await Assert.ThrowsAsync<FailedEventsException>(() => crm.Host.RunUntilIdleAsync());
        await crm.Host.AdvanceAsync(TimeSpan.FromMinutes(2));

        Assert.Equal(["t_1=a", "t_1=ab"], Results("crm/set"));
        Assert.Equal(["t_1=a", "t_1=ab"], Results("crm/batch"));
        Assert.Equal(["1 a"], Results("crm/gone"));
        Assert.Equal(["t_1=a"], Results("crm/all"));
        Assert.Equal(["1 a"], Results("crm/parts"));
        Assert.Equal(["u_1 a"], Results("crm/failed"));
        Assert.Equal(["@crm/t_1=a @crm/t_1", "@crm/t_1=ab @crm/t_1"], Results("other/set"));
        Assert.Equal(Results("other/set"), Results("plain/set"));
        await Crm.ForBothAsync(async _ =>
            Assert.Equal("at t_1", await crm.Store.GetTextAsync("seen"))
        );
    }

    [Fact]
    public async Task A_function_across_tenants_writes_shared_keys_and_selects_tenants()
    {
        await using var crm = await Crm.StartAsync(
            8,
            add: waverless =>
                waverless.AddFunction(
                    "crm/sum",
                    async (FunctionContext context, IKvStore store) =>
                    {
                        await context.SaveAsync(new Tariff(1, 9));
                        await Assert.ThrowsAsync<InvocationRefusedException>(async () =>
                            await context.GetTextAsync("k_1")
                        );
                        await Assert.ThrowsAsync<InvocationRefusedException>(async () =>
                            await context.Query<Contact>().CountAsync()
                        );
                        var text =
                            $"{context.Key} "
                            + await context.Query<Tariff>().OrderBy(Tariff.By.Price).CountAsync();
                        await Crm.ForBothAsync(async _ =>
                        {
                            var query = store.Query<Contact>().OrderBy(Contact.By.Mail);
                            text += $" {(await query.FirstOrDefaultAsync())?.Mail}";
                            await Assert.ThrowsAsync<InvocationRefusedException>(async () =>
                                await store.SetTextAsync("k_1", "")
                            );
                        });
                        return text;
                    },
                    f =>
                        f.AcrossTenants()
                            .OnSet("k_{}_all")
                            .Writes<Tariff>()
                            .Reads<Contact>()
                            .Reads("k_1")
                            .Writes("k_1")
                )
        );
        await Crm.ForBothAsync(async tenant => await crm.Store.SaveAsync(new Contact(1, tenant)));

        await crm.Store.SetTextAsync("k_1_all", "");
        await crm.Host.RunUntilIdleAsync();

        Assert.Equal(
            "k_1_all 1 a ab",
            Assert.Single(crm.Host.Invocations.Of("crm/sum")).Result.Text
        );
    }

    [FullRunFact]
    public async Task A_guest_passes_its_checks_for_each_tenant()
    {
        await using var node = await GuestNode.StartAsync(
            AppSource.FromFolder(Path.Combine(GuestNode.Folder, "conformance")),
            waverless => waverless.UseTenants(_ => { })
        );

        await Crm.ForBothAsync(async _ =>
        {
            await node.Store.SetTextAsync("k_old", "old");
            await GuestContract.CheckDataAsync(node);
        });
    }

    private static async Task CheckPagesAsync(string[] keys, Func<KvRange, ValueTask<KvPage>> scan)
    {
        foreach (
            var (limit, isReversed) in new[]
            {
                (1, false),
                (1, true),
                (3, false),
                (4, true),
                (99, false),
            }
        )
        {
            var rest = (
                isReversed
                    ? keys.OrderDescending(StringComparer.Ordinal)
                    : keys.Order(StringComparer.Ordinal)
            ).ToList();
            for (
                var range = KvRange.Prefix("k_", limit) with { Reverse = isReversed };
                rest is not [];

            )
            {
                var page = await scan(range);
                Assert.Equal(rest.Take(limit), page.Entries.Select(entry => $"{entry.Key}"));
                rest.RemoveRange(0, page.Entries.Count);
                Assert.Equal(rest.FirstOrDefault(), page.Next?.ToString());
                range = range.ContinueAt(page.Next.GetValueOrDefault());
            }
        }
    }
}
