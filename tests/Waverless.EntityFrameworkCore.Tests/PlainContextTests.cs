using System.Data;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Waverless.EntityFrameworkCore.Support;
using Waverless.Jobs;
using Waverless.OutboxNode;
using Waverless.Runtime;
using static Waverless.EntityFrameworkCore.Support.Shop;

namespace Waverless.EntityFrameworkCore;

/// <summary>Sends outside a request, beside contexts that are not registered for Waverless.</summary>
public sealed class PlainContextTests(Databases databases)
{
    private const string Advice = "AddWaverlessDbContext<ShopDb>";

    public static MatrixTheoryData<string, bool> Setups =>
        new(["pool", "factory", "pooled factory"], [false, true]);

    [Theory, MemberData(nameof(Setups))]
    public async Task A_send_is_refused_until_the_transaction_of_the_caller_ends(
        string setup,
        bool isRegisteredLast
    )
    {
        await using var shop = await StartShopAsync(setup, isRegisteredLast);
        foreach (var how in new[] { "async", "level", "sync" })
        {
            await BeginAndSendAsync(shop, setup, how);
        }

        await shop.Database.ExpectAsync("async", "level", "sync");
    }

    [Fact]
    public async Task The_next_user_of_a_pooled_context_does_not_refuse_the_sends_of_the_last()
    {
        await using var shop = await StartShopAsync("pooled factory", isRegisteredLast: false);
        var factory = shop.Get<IDbContextFactory<ShopDb>>();
        var first = await factory.CreateDbContextAsync(Ct);
        await (await first.Database.BeginTransactionAsync(Ct)).DisposeAsync();
        await first.DisposeAsync();

        await using (var second = await Task.Run(BeginAsync, Ct))
        {
            Assert.Same(first, second);
            await shop.NoteAsync("sent");
        }

        await shop.Database.ExpectAsync("sent");

        async Task<ShopDb> BeginAsync()
        {
            var db = await factory.CreateDbContextAsync(Ct);
            await db.Database.BeginTransactionAsync(Ct);
            return db;
        }
    }

    [Fact]
    public async Task A_context_with_its_own_internal_services_still_works()
    {
        await using var own = new ServiceCollection()
            .AddEntityFrameworkSqlite()
            .BuildServiceProvider();
        var database = await databases.CreateAsync("sqlite");
        await using var shop = await StartAsync(
            database,
            databases.NewPath(),
            register: services =>
                services.AddDbContextFactory<ShopDb>(options =>
                    database.Connect(options).UseInternalServiceProvider(own)
                ),
            hasOutbox: false
        );

        Assert.Null(await shop.RunAsync("note"));
    }

    private static async Task BeginAndSendAsync(Shop shop, string setup, string how)
    {
        await using var made =
            setup == "pool"
                ? null
                : await shop.Get<IDbContextFactory<ShopDb>>().CreateDbContextAsync(Ct);
        var database = (made ?? shop.Db).Database;
        await using var transaction = how switch
        {
            "async" => await database.BeginTransactionAsync(Ct),
            "level" => await database.BeginTransactionAsync(IsolationLevel.Serializable, Ct),
            _ => Begin(),
        };

        await RefusesAsync(Advice, () => shop.NoteAsync("lost"));
        await RefusesAsync(
            Advice,
            async () => await shop.RootJobs.EnqueueTextAsync("shop/note", "lost", null, Ct)
        );
        await RefusesAsync(
            "cannot begin",
            () => shop.Get<IWaverlessUnitOfWork>().RunAsync(() => shop.NoteAsync("lost"), Ct)
        );
        await transaction.RollbackAsync(Ct);
        Assert.Null(await shop.RunAsync("note", how));

        IDbContextTransaction Begin() => database.BeginTransaction();
    }

    private async Task<Shop> StartShopAsync(string setup, bool isRegisteredLast)
    {
        var database = await databases.CreateAsync("sqlite");
        return await StartAsync(
            database,
            databases.NewPath(),
            waverless => Register(waverless.Services, isRegisteredLast),
            services => Register(services, !isRegisteredLast),
            hasOutbox: false
        );

        void Connect(DbContextOptionsBuilder options) => database.Connect(options);

        void Register(IServiceCollection services, bool isDue)
        {
            switch (isDue ? setup : null)
            {
                case "pool":
                    services.AddDbContextPool<ShopDb>(Connect);
                    break;
                case "factory":
                    services.AddDbContextFactory<ShopDb>(Connect);
                    break;
                case "pooled factory":
                    services.AddPooledDbContextFactory<ShopDb>(Connect);
                    break;
            }
        }
    }
}
