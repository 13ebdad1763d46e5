using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Entities.Maintenance;
using Waverless.Hosting.Entities;
using Waverless.Hosting.Support;
using Waverless.Kv;
using Waverless.Runtime.Managed;
using Waverless.Tenancy;

namespace Waverless.Hosting.Tenancy;

/// <summary>Versions of an app that add, change or remove tenants.</summary>
public sealed class TenantAdoptionTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [FullRunFact]
    public async Task An_app_adopts_tenants_without_a_move_and_no_version_hides_keys()
    {
        uint epoch;
        await using (var before = await StartAsync(null))
        {
            await before.Store("desk").SaveManyAsync([new Ticket("a", 1, 5), new("b", 1, 5)]);
            await before.Store("desk").SaveAsync(new Plan(1, 9));
            epoch = before.Node.Catalog.Current.Apps["desk"].Partitions.Epoch;
        }

        await RefusedAsync("'plan_1' has no tenant", _ => { });
        await using (var node = await StartAsync(tenants => tenants.Share<Plan>("desk")))
        {
            var app = node.Node.Catalog.Current.Apps["desk"];
            Assert.Equal((epoch, false), (app.Partitions.Epoch, app.LayoutGate.IsChanging));
            using var scope = TenantScope.Begin("a");
            Assert.Equal(1, await node.Store("desk").Query<Ticket>().CountAsync());
            Assert.Equal(
                1,
                await node.Store("desk").Query<Plan>().Where(Plan.By.Price == 9).CountAsync()
            );
            await node.Store("desk").SetTextAsync("motto", "own");
        }

        await RefusedAsync("'plan_1' has no tenant", _ => { });
        await RefusedAsync(
            "'~tenant/a/motto'",
            tenants => tenants.Share<Plan>("desk").Share("desk", "motto")
        );
        await RefusedAsync("this version has no tenants", null);
        await RefusedAsync("this version has no tenants", tenants => tenants.Except("desk"));
    }

    [FullRunFact]
    public async Task Tenants_keep_their_entities_when_the_app_is_repartitioned()
    {
        await using (var before = await StartAsync(null, f => f.Rpc(), partitions: 1))
        {
            await before.Store("desk").SetTextAsync("motto", "all");
        }

        foreach (var (id, partitions) in new[] { (1, 4), (2, 3) })
        {
            await using var node = await StartAsync(
                tenants => tenants.Share("desk", "motto"),
                f => f.Writes<Plan>(),
                partitions
            );
            await Eventually.HoldsAsync(() =>
                !node.Node.Catalog.Current.Apps["desk"].LayoutGate.IsChanging
            );
            foreach (var tenant in new[] { "a", "b", "c" })
            {
                using var scope = TenantScope.Begin(tenant);
                await node.Store("desk").AddAsync(new Plan(id, 9));
                Assert.Equal(
                    id,
                    await node.Store("desk").Query<Plan>().Where(Plan.By.Price == 9).CountAsync()
                );
                Assert.Equal("all", await node.Store("desk").GetTextAsync("motto"));
            }
        }
    }

    [FullRunFact]
    public async Task Declarations_that_give_a_key_no_definite_tenant_stop_the_start()
    {
        await RefusedAsync("overlap 'ticket_{}_{}'", tenants => tenants.Share<Ticket>("desk"));
        await RefusedAsync("cannot be shared", tenants => tenants.Share("desk", "{*}"));
        await RefusedAsync(
            "'Tenant' and 'Owner'",
            _ => { },
            f => f.Writes<Ticket>().Writes<Note>()
        );
        await RefusedAsync(
            "add [AcrossTenants]",
            tenants => tenants.Share<Plan>("desk"),
            f => f.OnSet("plan_{}")
        );
        await RefusedAsync(
            "Remove [AcrossTenants]",
            _ => { },
            f => f.OnSet("plan_{}").AcrossTenants()
        );
    }

    [FullRunFact]
    public async Task An_edit_of_a_stored_key_updates_the_indexes_of_its_tenant()
    {
        await using var node = await StartAsync(_ => { });
        var json = """{"id":1,"price":7}"""u8.ToArray();
        ValueTask<CommitResult> EditAsync(string key) =>
            new KeyEdit(node.Node.StoredKeys("desk"), key, default).SetAsync(
                json,
                null,
                batch => batch.Set(key, json)
            );
        using var scope = TenantScope.Begin("a");
        await node.Store("desk").SaveAsync(new Plan(1, 9));

        Assert.True((await EditAsync("~tenant/a/plan_1")).IsCommitted);
        Assert.Equal(CommitRejection.Malformed, (await EditAsync("plan_1")).Rejection);
        Assert.Equal(
            1,
            await node.Store("desk").Query<Plan>().Where(Plan.By.Price == 7).CountAsync()
        );
    }

    private async Task RefusedAsync(
        string reason,
        Action<TenantsBuilder>? tenants,
        Action<FunctionBuilder>? declare = null
    ) =>
        Assert.Contains(
            reason,
            (
                await Assert.ThrowsAsync<AppRejectedException>(() => StartAsync(tenants, declare))
            ).Message,
            StringComparison.Ordinal
        );

    private Task<TestNode> StartAsync(
        Action<TenantsBuilder>? tenants,
        Action<FunctionBuilder>? declare = null,
        int partitions = 4
    ) =>
        TestNode.StartAsync(
            waverless =>
            {
                waverless
                    .ConfigureApp("desk", app => app.Partitions(partitions))
                    .AddFunction(
                        "desk/run",
                        () => { },
                        declare ?? (f => f.Writes<Ticket>().Reads<Plan>())
                    );
                _ = tenants is null ? waverless : waverless.UseTenants(tenants);
            },
            TestNode.Settings(("DataFolder", _folder["data"]))
        );
}
