using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting;
using Waverless.Hosting.Tenancy;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Tenancy;
using Waverless.Workflows;

namespace Waverless.Testing.Tenancy;

public sealed class TenantQuotaTests
{
    [Fact]
    public async Task A_full_tenant_can_delete_and_does_not_affect_its_neighbor()
    {
        await using var host = await StartAsync(tenants => tenants.Quota(keys: 1));
        Assert.True((await PutAsync(host, "müller", 1)).IsCompleted);

        var refused = await PutAsync(host, "müller", 2);

        Assert.Equal(InvocationStatus.QuotaExceeded, refused.Status);
        Assert.Contains("the tenant 'müller' would have 2 keys, but its quota is 1", refused.Error);
        Assert.True((await PutAsync(host, "acme", 2)).IsCompleted);
        using var scope = TenantScope.Begin("müller");
        await host.Store("crm").DeleteAsync("note_1");
        Assert.True((await PutAsync(host, "müller", 2)).IsCompleted);
    }

    [Theory]
    [InlineData("free", 2, InvocationStatus.QuotaExceeded)]
    [InlineData("paid", 3, InvocationStatus.QuotaExceeded)]
    [InlineData("unknown", 0, InvocationStatus.Unavailable)]
    public async Task A_plan_replaces_the_quota_of_the_app(
        string tenant,
        int keys,
        InvocationStatus status
    )
    {
        await using var host = await StartAsync(
            tenants =>
                tenants
                    .Quota(keys: 1)
                    .QuotaWith(
                        (_, id) =>
                            id switch
                            {
                                "free" => null,
                                "paid" => new() { Keys = 3 },
                                _ => throw new KeyNotFoundException(),
                            }
                    ),
            waverless => waverless.ConfigureApp("crm", app => app.Quota(keys: 2)),
            partitions: 4
        );

        for (var id = 0; id <= keys; id++)
        {
            Assert.Equal(
                id < keys ? InvocationStatus.Completed : status,
                (await PutAsync(host, tenant, id)).Status
            );
        }
    }

    [Fact]
    public async Task A_blob_stops_at_the_quota_and_frees_its_chunks()
    {
        await using var host = await StartAsync(tenants => tenants.Quota(bytes: 2_500_000));
        using var scope = TenantScope.Begin("acme");

        var refused = await Assert.ThrowsAsync<KvWriteException>(() => UploadAsync(3_000_000));

        Assert.Contains("the tenant 'acme'", refused.Message);
        await host.RunUntilIdleAsync();
        Assert.True((await UploadAsync(2_400_000)).IsCommitted);

        async Task<CommitResult> UploadAsync(int bytes) =>
            await host.Store("crm").SetBlobAsync("file", new MemoryStream(new byte[bytes]));
    }

    [Fact]
    public async Task Only_code_across_tenants_lists_and_measures_other_tenants()
    {
        await using var host = await StartAsync(tenants => tenants.Quota(keys: 5));
        await PutAsync(host, "müller", 1);
        await PutAsync(host, "acme", 1);
        var tenants = host.Services.GetRequiredService<ITenants>();

        await Assert.ThrowsAsync<InvalidOperationException>(() => tenants.ListAsync());
        using (TenantScope.Begin("acme"))
        {
            await Assert.ThrowsAsync<InvalidOperationException>(() => tenants.ListAsync());
            await Assert.ThrowsAsync<InvalidOperationException>(() =>
                tenants.GetUsageAsync("müller")
            );
            var own = Assert.Single(await tenants.GetUsageAsync("acme"));
            Assert.Equal("crm 1 20 5", $"{own.App} {own.Keys} {own.Bytes} {own.Quota?.Keys}");
        }

        using var across = TenantScope.BeginAcross();
        Assert.Equal(["acme", "müller"], await tenants.ListAsync());
    }

    [Theory]
    [InlineData(false, "acme acme globex globex")]
    [InlineData(true, "müller müller")]
    public async Task A_timer_starts_one_workflow_at_a_time_for_each_tenant_of_the_host(
        bool isListed,
        string expected
    )
    {
        var seen = new ConcurrentQueue<string?>();
        await using var host = await StartAsync(
            tenants =>
                _ = isListed
                    ? tenants.ListWith((_, _) => Task.FromResult<IEnumerable<string>>(["müller"]))
                    : tenants,
            waverless =>
                waverless
                    .ConfigureApp("billing", app => app.Partitions(2))
                    .AddFunction(
                        "billing/charge",
                        (FunctionContext context) => seen.Enqueue(context.PartitionKey),
                        f => f.Rpc()
                    )
                    .AddWorkflow(
                        "billing/close",
                        async (WorkflowContext flow, string _) =>
                        {
                            await flow.Call("charge");
                            await flow.Sleep(TimeSpan.FromSeconds(150));
                        },
                        f => f.Timer("1m").EachTenant()
                    )
        );
        await PutAsync(host, "acme", 1);
        await PutAsync(host, "globex", 1);

        await host.AdvanceAsync(TimeSpan.FromSeconds(211));

        Assert.Equal(expected, string.Join(' ', seen.Order()));
    }

    private static Task<WaverlessTestHost> StartAsync(
        Action<TenantsBuilder> tenants,
        Action<IWaverlessBuilder>? more = null,
        int partitions = 1
    ) =>
        WaverlessTestHost.StartAsync(waverless =>
        {
            waverless
                .UseTenants(tenants)
                .ConfigureApp("crm", app => app.Partitions(partitions))
                .AddFunction(
                    "crm/put",
                    async (FunctionContext context, string id) =>
                        await context.SetAsync($"note_{id}", "x"u8),
                    f => f.Rpc().Writes("note_{}")
                );
            more?.Invoke(waverless);
        });

    private static async Task<InvocationResult> PutAsync(
        WaverlessTestHost host,
        string tenant,
        int id
    )
    {
        using var scope = TenantScope.Begin(tenant);
        return await host
            .Services.GetRequiredService<IFunctionInvoker>()
            .InvokeAsync(new InvocationRequest("crm/put", Payload.FromText($"{id}")));
    }
}
