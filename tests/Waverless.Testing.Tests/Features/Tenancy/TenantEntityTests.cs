using Microsoft.Extensions.DependencyInjection;
using Waverless.Entities;
using Waverless.Kv;
using Waverless.Maintenance;
using Waverless.Runtime;
using Waverless.Tenancy;

namespace Waverless.Testing.Tenancy;

public sealed class TenantEntityTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(8)]
    public async Task Queries_and_unique_indexes_cover_one_tenant(int partitions)
    {
        await using var crm = await Crm.StartAsync(partitions);
        var store = crm.Store;
        await store.SaveAsync(new Tariff(1, 9));
        await Crm.ForBothAsync(async tenant =>
        {
            await store.AddAsync(new Contact(1, tenant));
            await store.SaveManyAsync([new Contact(2, "same")]);
            await store.SaveAsync(new Deal(tenant, 1, 5));
            await crm.RunAsync(async context =>
            {
                await context.SaveAsync(new Contact(3, "third"));
                await store.SaveAsync(new Deal(tenant, 2, 5));
                Assert.Equal(
                    3,
                    await context.Query<Contact>().OrderBy(Contact.By.Mail).CountAsync()
                );
                Assert.Equal(
                    2,
                    await context
                        .Query<Deal>()
                        .AcrossPartitions()
                        .Where(Deal.By.Size == 5)
                        .CountAsync()
                );
                Assert.Equal(
                    1,
                    await context.Query<Tariff>().Where(Tariff.By.Price == 9).CountAsync()
                );
            });
        });

        await Crm.ForBothAsync(async tenant =>
        {
            await store.UpdateAsync(
                Contact.KeyOf(1),
                old =>
                {
                    Assert.Equal(tenant, old.Mail);
                    return old;
                }
            );
            Assert.False((await store.TrySaveAsync(new Contact(4, "same"))).IsCommitted);
            await Assert.ThrowsAsync<KvWriteException>(async () =>
                await store.SetTextAsync("contact_1", "{}")
            );
            var query = store.Query<Contact>().OrderBy(Contact.By.Mail);
            Assert.Equal(
                [tenant, "same", "third"],
                await query.AllAsync().Select(one => one.Mail).ToListAsync()
            );
            Assert.Equal(
                [tenant, tenant],
                await store
                    .Query<Deal>()
                    .AcrossPartitions()
                    .OrderBy(Deal.By.Size)
                    .AllAsync()
                    .Select(one => one.Tenant)
                    .ToListAsync()
            );
            Assert.Equal(
                tenant == "a" ? 2 : 0,
                await store.Query<Deal>().Where(Deal.By.Tenant == "a").CountAsync()
            );
            Assert.Equal(1, await store.Query<Tariff>().Where(Tariff.By.Price == 9).CountAsync());
            await store.EraseAsync(Contact.KeyOf(2));
            Assert.Equal(2, await query.CountAsync());
        });

        await Assert.ThrowsAsync<InvalidOperationException>(async () =>
            await store.Query<Deal>().AcrossPartitions().CountAsync()
        );
        using var across = TenantScope.BeginAcross();
        Assert.Equal(4, await store.Query<Deal>().AcrossPartitions().CountAsync());
        await Assert.ThrowsAsync<InvalidOperationException>(async () =>
            await store.Query<Contact>().CountAsync()
        );
        await Assert.ThrowsAsync<InvalidOperationException>(async () =>
            await store.GetAsync(Contact.KeyOf(1))
        );
        Assert.Empty(await AuditAsync(crm));
    }

    [Fact]
    public async Task A_migration_converts_the_entities_of_each_tenant()
    {
        await using var crm = await Crm.StartAsync(8);
        await Crm.ForBothAsync(async tenant => await crm.Store.SaveAsync(new Contact(1, tenant)));
        await Crm.AsAsync("c", async () => await crm.Store.SetTextAsync("k_1", ""));

        await crm.Store.BuildIndexesAsync<NextContact>();

        await Crm.ForBothAsync(async tenant =>
            Assert.Contains($"\"address\":\"{tenant}\"", await crm.Store.GetTextAsync("contact_1"))
        );
        await Crm.AsAsync(
            "c",
            async () => Assert.Single((await crm.Store.ScanAsync(KvRange.Prefix(default))).Entries)
        );
        Assert.Empty(await AuditAsync(crm));
    }

    [Fact]
    public async Task The_audit_names_the_index_of_a_tenant()
    {
        await using var crm = await Crm.StartAsync(1);
        await Crm.ForBothAsync(async tenant => await crm.Store.SaveAsync(new Contact(1, tenant)));

        await Crm.AsAsync(
            "ab",
            async () => await crm.Store.DeleteRangeAsync(KvRange.Prefix("~index/contact_*/Mail/"))
        );

        Assert.Contains(
            "'~tenant/ab/~index/contact_*/.ready'",
            Assert.Single(await AuditAsync(crm))
        );
    }

    [Fact]
    public async Task An_erased_entity_leaves_no_value_in_the_changes()
    {
        await using var crm = await Crm.StartAsync(1);
        await crm.Store.SetTextAsync("k_1_all", "");
        var start = await crm.Store.GetPartitionRevisionAsync(0);
        using var scope = TenantScope.Begin("a");
        await crm.Store.SaveAsync(new Contact(1, "marker"));

        await crm.Store.EraseAsync(Contact.KeyOf(1));

        await crm.Store.SetTextAsync("k_end", "");
        await foreach (
            var change in crm
                .Store.WatchPartitionAsync(0, start)
                .TakeWhile(change => change.Key != "k_end")
        )
        {
            Assert.DoesNotContain(
                "marker",
                $"{change.Key} {new KvKey(change.Value.GetValueOrDefault())}"
            );
        }
    }

    private static async Task<IReadOnlyList<string>> AuditAsync(Crm crm) =>
        (await crm.Host.Services.GetRequiredService<IStoreMaintenance>().VerifyAsync()).Defects;
}
