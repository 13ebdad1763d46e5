using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Jobs;
using Waverless.Storage.Postgres.Guides;
using Waverless.Tenancy;

namespace Waverless.Storage.Postgres.EntityFramework;

public sealed class TenantFilterTests
{
    [FullRunFact]
    public async Task Query_filters_saves_and_the_outbox_have_the_current_tenant()
    {
        using var shop = new Shop();
        await using var host = await shop.StartAsync(w =>
            w.UseTenants(_ => { })
                .AddFunction(
                    "shop/add",
                    async (string id, JoinedDb db) =>
                    {
                        Assert.Empty(await db.Set<Row>().ToListAsync());
                        db.Add(new Row { Id = id.Length });
                        await db.SaveChangesAsync();
                    },
                    f => f.OnMessage()
                )
                .Services.AddWaverlessDbContext<JoinedDb>(
                    (_, options) => options.UseNpgsql(shop.Database)
                )
                .AddPooledDbContextFactory<PooledDb>(options => options.UseNpgsql(shop.Database))
        );
        var pool = host.Services.GetRequiredService<IDbContextFactory<PooledDb>>();

        foreach (var tenant in (string[])["a", "b.c"])
        {
            using var selected = TenantScope.Begin(tenant);
            await using var scope = host.Services.CreateAsyncScope();
            await using var transaction = await scope
                .ServiceProvider.GetRequiredService<ShopDb>()
                .Database.BeginTransactionAsync();
            var jobs = scope.ServiceProvider.GetRequiredService<IJobs>();
            var id = await jobs.EnqueueTextAsync("shop/add", tenant);
            await transaction.CommitAsync();

            Assert.Equal(JobState.Succeeded, (await jobs.WaitAsync(id))!.State);
            await using var db = await pool.CreateDbContextAsync();
            Assert.Equal(tenant, (await db.Set<Row>().SingleAsync()).Tenant);
        }

        await using var without = await pool.CreateDbContextAsync();
        Assert.Contains(
            "has no tenant",
            $"{await Record.ExceptionAsync(() => without.Set<Row>().ToListAsync())}",
            StringComparison.Ordinal
        );
    }

    internal sealed class Row
    {
        public int Id { get; set; }

        public string? Tenant { get; set; }
    }

    internal abstract class FilteredDb(DbContextOptions options, ICurrentTenant tenant)
        : DbContext(options)
    {
        public override Task<int> SaveChangesAsync(
            bool acceptAllChangesOnSuccess,
            CancellationToken cancellationToken = default
        )
        {
            foreach (var row in Set<Row>().Local)
            {
                row.Tenant ??= tenant.Id;
            }

            return base.SaveChangesAsync(acceptAllChangesOnSuccess, cancellationToken);
        }

        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            var rows = modelBuilder
                .Entity<Row>()
                .ToTable("orders")
                .HasQueryFilter(row => row.Tenant == tenant.Id);
            rows.Property(row => row.Id).HasColumnName("id");
            rows.Property(row => row.Tenant).HasColumnName("item");
        }
    }

    internal sealed class JoinedDb(DbContextOptions<JoinedDb> options, ICurrentTenant tenant)
        : FilteredDb(options, tenant);

    internal sealed class PooledDb(DbContextOptions<PooledDb> options, ICurrentTenant tenant)
        : FilteredDb(options, tenant);
}
