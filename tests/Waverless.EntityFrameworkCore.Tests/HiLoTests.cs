using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Waverless.EntityFrameworkCore.Support;
using Waverless.OutboxNode;
using static Waverless.EntityFrameworkCore.Support.Shop;

namespace Waverless.EntityFrameworkCore;

public sealed class HiLoTests(Databases databases)
{
    [Fact]
    public async Task The_outbox_works_in_a_model_with_hi_lo()
    {
        await using var shop = await StartWithAsync<HiLoFirst>();
        await shop.Db.Database.ExecuteSqlRawAsync(
            "DROP SCHEMA public CASCADE; CREATE SCHEMA public",
            Ct
        );
        await shop.Db.Database.ExecuteSqlRawAsync(shop.Db.Database.GenerateCreateScript(), Ct);

        await using (var transaction = await shop.Db.Database.BeginTransactionAsync(Ct))
        {
            await shop.NoteAsync("sent");
            await transaction.CommitAsync(Ct);
        }

        await shop.Database.ExpectAsync("sent");
    }

    [Fact]
    public Task Hi_lo_after_the_tables_stops_the_start() =>
        RefusesAsync("after UseHiLo()", StartWithAsync<HiLoLast>);

    [Fact]
    public void SQL_Server_gets_an_identity_column_in_a_model_with_hi_lo()
    {
        var options = new DbContextOptionsBuilder<ShopDb>()
            .UseSqlServer()
            .ReplaceService<IModelCustomizer, HiLoFirst>();
        using var db = new ShopDb(options.Options);

        var script = db.Database.GenerateCreateScript();

        Assert.Contains("[Id] bigint NOT NULL IDENTITY,", script, StringComparison.Ordinal);
        Assert.Contains("[Id] int NOT NULL,", script, StringComparison.Ordinal);
    }

    private Task<Shop> StartWithAsync<TModel>()
        where TModel : IModelCustomizer =>
        StartAsync(
            databases,
            "npgsql",
            waverless =>
                waverless.Services.ConfigureDbContext<ShopDb>(options =>
                    options.ReplaceService<IModelCustomizer, TModel>()
                )
        );

    private sealed class HiLoFirst : IModelCustomizer
    {
        public void Customize(ModelBuilder modelBuilder, DbContext context)
        {
            if (context.Database.IsNpgsql())
            {
                NpgsqlModelBuilderExtensions.UseHiLo(modelBuilder);
            }
            else
            {
                SqlServerModelBuilderExtensions.UseHiLo(modelBuilder);
            }

            modelBuilder.AddWaverlessTables();
        }
    }

    private sealed class HiLoLast : IModelCustomizer
    {
        public void Customize(ModelBuilder modelBuilder, DbContext context) =>
            NpgsqlModelBuilderExtensions.UseHiLo(modelBuilder.AddWaverlessTables());
    }
}
