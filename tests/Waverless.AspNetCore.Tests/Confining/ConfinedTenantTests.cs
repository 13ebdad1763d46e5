using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Hosting.Confining;
using Waverless.Invocations;
using Waverless.Tenancy;
using static Waverless.AspNetCore.Confining.ConfinedNode;

namespace Waverless.AspNetCore.Confining;

public sealed class ConfinedTenantTests
{
    private const string Hook = "fns: {run: {rpc: , http.get: {call: indirect}}}";

    [FullRunTheory]
    [InlineData(true, "a", 200)]
    [InlineData(true, "b", 403)]
    [InlineData(false, "b", 200)]
    public async Task An_app_runs_only_for_the_tenants_that_the_host_grants(
        bool isOwned,
        string tenant,
        int status
    )
    {
        await using var node = await StartAsync(
            hasTenants: true,
            allow => _ = isOwned ? allow.Tenant(app => app["tenant-".Length..]) : allow.AnyTenant()
        );
        await node.DeployAsync(Module(Hook));
        node.Client.DefaultRequestHeaders.Add("Tenant", tenant);

        using var response = await node.Client.GetAsync($"/{App}/run");
        using var scope = TenantScope.Begin(tenant);
        var called = await node
            .Services.GetRequiredService<IFunctionInvoker>()
            .InvokeAsync(new($"{App}/run"));

        Assert.Equal(
            (
                status,
                status == 200 ? InvocationStatus.Completed : InvocationStatus.PermissionDenied
            ),
            (response.IsSuccessStatusCode ? 200 : (int)response.StatusCode, called.Status)
        );
    }

    [FullRunTheory]
    [InlineData(true, null, false, "must name the app's tenant")]
    [InlineData(true, "a", true, "Remove one")]
    [InlineData(true, "", false, "allow.Tenant returns")]
    [InlineData(false, "a", false, "has no tenants")]
    public async Task An_app_whose_tenant_is_unclear_is_rejected(
        bool hasTenants,
        string? owner,
        bool isShared,
        string reason
    )
    {
        await using var node = await StartAsync(
            hasTenants,
            allow =>
            {
                _ = owner is null ? allow : allow.Tenant(_ => owner);
                _ = isShared ? allow.AnyTenant() : allow;
            }
        );

        Assert.Contains(reason, await node.RejectAsync(Module(Hook)));
    }

    private static Task<WebNode> StartAsync(bool hasTenants, Action<ConfinementBuilder> allow) =>
        WebNode.StartAsync(waverless =>
        {
            waverless.ConfineApps("tenant-*", grants => allow(grants.Http()));
            if (hasTenants)
            {
                waverless.UseTenants(tenants => tenants.FromHeader("Tenant"));
            }
        });
}
