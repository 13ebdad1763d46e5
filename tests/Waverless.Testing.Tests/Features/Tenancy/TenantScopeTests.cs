using Microsoft.Extensions.DependencyInjection;
using Waverless.Entities;
using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Tenancy;
using Waverless.Workflows;

namespace Waverless.Testing.Tenancy;

public sealed class TenantScopeTests
{
    [Theory]
    [InlineData("acme")]
    [InlineData("müller.example")]
    public async Task A_call_has_the_tenant_of_the_scope_as_its_partition_and_fairness_key(
        string tenant
    )
    {
        var seen = "";
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .UseTenants(_ => { })
                .AddFunction(
                    "crm/who",
                    (FunctionContext context) =>
                    {
                        seen = $"{context.PartitionKey} {context.FairnessKey}";
                        Assert.Throws<InvalidOperationException>(() => TenantScope.Begin("globex"));
                        Assert.Throws<InvalidOperationException>(TenantScope.BeginAcross);
                    },
                    f => f.Rpc()
                )
        );
        using var scope = TenantScope.Begin(tenant);

        var result = await host
            .Services.GetRequiredService<IFunctionInvoker>()
            .InvokeAsync(new InvocationRequest("crm/who", default));

        Assert.True(result.IsCompleted, result.Error);
        Assert.Equal($"{tenant} {tenant}", seen);
    }

    [Fact]
    public async Task A_query_keeps_its_tenant_after_the_scope_has_ended()
    {
        await using var crm = await Crm.StartAsync(1);
        await Crm.ForBothAsync(async tenant => await crm.Store.SaveAsync(new Contact(1, tenant)));
        var current = crm.Host.Services.GetRequiredService<ICurrentTenant>();
        IAsyncEnumerable<Contact> contacts;
        using (TenantScope.Begin("a"))
        {
            contacts = crm.Store.Query<Contact>().AllAsync();
        }

        using var other = TenantScope.Begin("ab");

        Assert.Equal(
            ["a ab"],
            await contacts.Select(one => $"{one.Mail} {current.Id}").ToListAsync()
        );
        await crm.RunAsync(_ =>
            Assert.ThrowsAsync<InvalidOperationException>(async () => await contacts.ToListAsync())
        );
    }

    [Fact]
    public async Task A_scan_of_a_function_keeps_its_tenant_after_the_scope_has_ended()
    {
        var seen = "";
        await using var crm = await Crm.StartAsync(
            1,
            add: w =>
                w.AddFunction("crm/report", ReportAsync, f => f.AcrossTenants().Reads("k_{*}"))
        );
        await Crm.ForBothAsync(async tenant => await crm.Store.SetTextAsync($"k_{tenant}", ""));

        var result = await crm
            .Host.Services.GetRequiredService<IFunctionInvoker>()
            .InvokeAsync(new InvocationRequest("crm/report"));

        Assert.Equal("k_a", result.Error ?? seen);

        async Task ReportAsync(FunctionContext context)
        {
            using var first = TenantScope.Begin("a");
            var entries = context.ScanAsync("k_");
            using var second = TenantScope.Begin("ab");
            seen = $"{(await entries.SingleAsync()).Key}";
        }
    }

    [Fact]
    public async Task A_scope_also_ends_before_a_scope_inside_it()
    {
        await using var crm = await Crm.StartAsync(1);
        var tenant = crm.Host.Services.GetRequiredService<ICurrentTenant>();
        var (outer, inner) = (TenantScope.Begin("a"), FairnessScope.Begin("a"));

        outer.Dispose();
        Assert.False(tenant.HasTenant);
        inner.Dispose();
        Assert.False(tenant.HasTenant);

        using var later = TenantScope.Begin("b");
        outer.Dispose();
        Assert.Equal("b", tenant.Id);
    }

    [Fact]
    public async Task A_tenant_lists_only_its_own_workflows_of_an_app_without_tenants()
    {
        await using var crm = await Crm.StartAsync(
            1,
            add: w =>
                w.AddWorkflow(
                    "plain/flow",
                    (WorkflowContext _, string input) => Task.FromResult(input)
                )
        );
        var workflows = crm.Host.Services.GetRequiredService<IWorkflows>();

        await Crm.ForBothAsync(async tenant =>
        {
            await workflows.StartAsync("plain/flow", tenant);
            await crm.Host.RunUntilIdleAsync();
            Assert.Equal(
                $"\"{tenant}\"",
                Assert.Single((await workflows.ListAsync()).Workflows).Result?.Text
            );
        });

        using var across = TenantScope.BeginAcross();
        Assert.Equal(2, (await workflows.ListAsync()).Workflows.Count);
    }

    [Fact]
    public async Task A_task_that_outlives_its_function_cannot_name_another_tenant()
    {
        var ended = new TaskCompletionSource();
        Task<InvocationResult>? late = null;
        IFunctionInvoker? invoker = null;
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .UseTenants(_ => { })
                .AddFunction(
                    "crm/run",
                    () =>
                    {
                        late ??= CallLaterAsync();
                    },
                    f => f.Rpc()
                )
        );
        invoker = host.Services.GetRequiredService<IFunctionInvoker>();
        Assert.True((await CallAsync("acme")).IsCompleted);

        ended.SetResult();

        Assert.Contains("The tenant of 'crm/run' is missing", (await late!).Error);

        async Task<InvocationResult> CallLaterAsync()
        {
            await ended.Task;
            return await CallAsync("globex");
        }

        ValueTask<InvocationResult> CallAsync(string tenant) =>
            invoker!.InvokeAsync(
                new InvocationRequest("crm/run", default) { PartitionKey = tenant }
            );
    }
}
