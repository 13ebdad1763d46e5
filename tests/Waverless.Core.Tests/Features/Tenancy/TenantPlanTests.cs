using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv.Messages;
using Waverless.Simulation;

namespace Waverless.Tenancy;

public sealed class TenantPlanTests
{
    [Fact]
    public void The_plans_of_a_host_without_tenants_contain_no_plugin_of_tenants() =>
        Assert.DoesNotContain(
            PlanOf(null).Of<IPlugin>(),
            plugin =>
                plugin
                    is TenantSettings
                        or TenantAuthority
                        or TenantMapping
                        or TenantFairness
                        or TenantRunCheck
        );

    [Theory]
    [InlineData("app", false)]
    [InlineData("other", true)]
    public void An_excluded_app_selects_its_own_partition_keys_but_keeps_the_mapping(
        string excluded,
        bool hasAuthority
    )
    {
        var plan = PlanOf(new(new() { Excluded = { excluded } }));

        Assert.Equal(hasAuthority, plan.Find<IKeyAuthority>() is not null);
        Assert.NotNull(plan.Find<IKeyMapping>());
        Assert.NotNull(plan.Find<IAppsWithTenants>());
    }

    private static Plugins PlanOf(TenantContexts? tenants)
    {
        var sim = new Sim { Tenants = tenants };
        sim.App("app").Function("run", f => f.OnMessage(), _ => Task.CompletedTask);
        Plugins? plan = null;
        sim.Run(async () =>
        {
            var node = (await sim.BootAsync()).Node;
            plan = node.Catalog.Current.Apps["app"].Functions["run"].Plan;
        });
        return plan!;
    }
}
