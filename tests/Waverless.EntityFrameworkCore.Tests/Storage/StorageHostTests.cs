using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Waverless.EntityFrameworkCore.Support;
using Waverless.Hosting;
using Waverless.Hosting.Cluster;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.OutboxNode;
using Waverless.Runtime;
using static Waverless.EntityFrameworkCore.Support.Shop;

namespace Waverless.EntityFrameworkCore.Storage;

/// <summary>Hosts that call UseDbContextStorage.</summary>
public sealed class StorageHostTests(Databases databases)
{
    public static TheoryData<string> All => ["sqlite", "mariadb", "npgsql"];

    [Theory, MemberData(nameof(All))]
    [ExpectsLog(LogId.FunctionThrew, LogId.EventFailed, LogId.DeadLetter)]
    public async Task Rows_keys_and_messages_commit_together_and_outlive_the_host(string provider)
    {
        var database = await databases.CreateAsync(provider);
        await using (var first = await StartAsync(database, databases.NewPath(), AddSale))
        {
            var errors = await Task.WhenAll(
                Enumerable
                    .Range(0, 12)
                    .Select(sale => first.RunAsync("sell", sale % 3 == 0 ? "!" : ""))
            );
            Assert.Equal(4, errors.Count(error => error is not null));
        }

        await using var next = await StartAsync(database, databases.NewPath(), AddSale);

        Assert.Equal("8", await next.Get<IKvStore>().GetTextAsync("count", Ct));
        await database.ExpectAsync([
            .. Enumerable
                .Range(1, 8)
                .SelectMany(sale => (string[])[$"sale {sale}", $"mail {sale}"]),
        ]);
        var failures = await next.Get<ISharedDatabase>()
            .Join()
            .Database.Failures!.ListAsync(new() { App = "shop" });
        Assert.Equal(
            4,
            failures.Count(entry =>
                entry.Error?.Contains("planned", StringComparison.Ordinal) == true
            )
        );
    }

    [Theory, InlineData("mariadb"), InlineData("npgsql"), InlineData("sqlite")]
    public async Task Units_on_both_hosts_commit_their_rows_with_the_keys_of_one_owner(
        string provider
    )
    {
        var database = await databases.CreateAsync(provider);
        await using var first = await StartAsync(database, databases.NewPath());
        await using var second = await StartAsync(database, databases.NewPath());

        await Task.WhenAll(SellAllAsync(first), SellAllAsync(second));

        Assert.Equal("20", await second.Get<IKvStore>().GetTextAsync("count", Ct));
        await database.ExpectAsync([.. Enumerable.Range(1, 20).Select(sale => $"sale {sale}")]);

        static async Task SellAllAsync(Shop shop)
        {
            for (var sale = 0; sale < 10; sale++)
            {
                await shop.Get<IWaverlessUnitOfWork>()
                    .RunAsync((IKvStore store, ShopDb db) => SellAsync(store, db), Ct);
            }
        }
    }

    [Theory, InlineData("npgsql"), InlineData("sqlite")]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    public async Task A_deferred_constraint_fails_the_run_with_its_keys(string provider)
    {
        await using var shop = await StartAsync(
            databases,
            provider,
            waverless =>
                waverless.AddFunction(
                    "shop/f",
                    async (string _, IKvStore store, ShopDb db) =>
                    {
                        await SellAsync(store, db);
                        await db.Database.ExecuteSqlRawAsync("INSERT INTO child VALUES (1, 2)");
                    },
                    f => f.OnMessage().Reads("count").Writes("count").Retry(attempts: 1)
                )
        );
        await shop.Db.Database.ExecuteSqlRawAsync(
            "CREATE TABLE child (id int PRIMARY KEY, up int REFERENCES child DEFERRABLE INITIALLY DEFERRED)",
            Ct
        );

        Assert.Contains(
            "foreign key",
            await shop.RunAsync("f"),
            StringComparison.OrdinalIgnoreCase
        );

        Assert.Null(await shop.Get<IKvStore>().GetTextAsync("count", Ct));
        await shop.NoteAsync("next");
        await shop.Database.ExpectAsync("next");
    }

    [Fact]
    public async Task Commits_continue_while_a_function_or_the_caller_holds_the_lock_of_SQLite()
    {
        var saved = new TaskCompletionSource();
        var resumed = new TaskCompletionSource();
        var database = await databases.CreateAsync("sqlite");
        await using (
            var shop = await StartAsync(
                database,
                databases.NewPath(),
                waverless =>
                    waverless.AddFunction("shop/slow", SaveAndWaitAsync, f => f.OnMessage())
            )
        )
        {
            var store = shop.Get<IKvStore>();
            var running = shop.RunAsync("slow");
            await saved.Task;
            await store.SetTextAsync("a", "during a function", Ct);
            resumed.SetResult();
            Assert.Null(await running);
            await using var db = database.Open();
            await using var transaction = await db.Database.BeginTransactionAsync(Ct);
            await store.SetTextAsync("b", "during a transaction", Ct);
        }

        Assert.Empty(
            Directory.GetFiles(database.Connection["Data Source=".Length..] + "-waverless")
        );
        await using var next = await StartAsync(database, databases.NewPath());
        Assert.Equal("during a function", await next.Get<IKvStore>().GetTextAsync("a", Ct));
        Assert.Equal("during a transaction", await next.Get<IKvStore>().GetTextAsync("b", Ct));
        await database.ExpectAsync("slow");

        async Task SaveAndWaitAsync(string _, ShopDb db)
        {
            await db.WriteAsync("slow");
            saved.SetResult();
            await resumed.Task;
        }
    }

    [Theory, MemberData(nameof(All))]
    public async Task An_erased_value_is_in_no_table(string provider)
    {
        await using var shop = await StartAsync(databases, provider);
        var store = shop.Get<IKvStore>();
        await store.SetTextAsync("kept", "kept value", Ct);
        await store.SetTextAsync("erased", "secret value", Ct);
        Assert.True(await IsStoredAsync("secret value"));

        await store.EraseAsync("erased", Ct);

        Assert.False(await IsStoredAsync("secret value"));
        Assert.True(await IsStoredAsync("kept value"));

        async Task<bool> IsStoredAsync(string text)
        {
            await using var db = shop.Database.Open();
            var entries = await db.Set<Dictionary<string, object>>("WaverlessLog").ToListAsync(Ct);
            var parts = await db.Set<Dictionary<string, object>>("WaverlessCheckpoint")
                .ToListAsync(Ct);
            var bytes = System.Text.Encoding.UTF8.GetBytes(text);
            return entries
                .Concat(parts)
                .Any(row => ((byte[])row["Data"]).AsSpan().IndexOf(bytes) >= 0);
        }
    }

    [Fact]
    [ExpectsLog(LogId.StorageRestored)]
    public async Task A_database_that_is_marked_as_restored_skips_revisions_once()
    {
        var database = await databases.CreateAsync("sqlite");
        var first = await SetAsync("0");
        var restored = await SetAsync("1");
        var later = await SetAsync("1");

        Assert.NotEqual(first.Incarnation, restored.Incarnation);
        Assert.True(restored.Number - first.Number > 100);
        Assert.Equal(restored.Incarnation, later.Incarnation);

        async Task<Revision> SetAsync(string number)
        {
            await using var shop = await StartAsync(
                database,
                databases.NewPath(),
                settings: [("Restored", number)]
            );
            return (await shop.Get<IKvStore>().SetTextAsync("key", number, Ct)).Revision;
        }
    }

    [Theory, MemberData(nameof(All))]
    public async Task Missing_tables_stop_the_start_with_advice(string provider)
    {
        var database = await databases.CreateAsync(provider);
        await using var db = database.Open();
        var drop = provider.StartsWith("mariadb", StringComparison.Ordinal)
            ? "DROP TABLE WaverlessCluster"
            : "DROP TABLE \"WaverlessCluster\"";
        await db.Database.ExecuteSqlRawAsync(drop, Ct);

        await FailsAsync(
            "Apply the migrations of 'ShopDb'",
            StartAsync(database, databases.NewPath())
        );
    }

    [Fact]
    public async Task Another_cluster_or_a_later_format_stops_the_start()
    {
        var database = await databases.CreateAsync("sqlite");
        await (await StartAsync(database, databases.NewPath(), Named("shop"))).DisposeAsync();
        await FailsAsync(
            "belong to the cluster 'shop'",
            StartAsync(database, databases.NewPath(), Named("mail"))
        );

        await using var db = database.Open();
        await db.Database.ExecuteSqlRawAsync("UPDATE WaverlessCluster SET Format = 3", Ct);
        await FailsAsync("have format 3", StartAsync(database, databases.NewPath()));

        static Action<IWaverlessBuilder> Named(string name) =>
            waverless => waverless.Configure(options => options.ClusterName = name);
    }

    private static async Task FailsAsync(string advice, Task<Shop> starting) =>
        Assert.Contains(
            advice,
            (await Assert.ThrowsAsync<ClusterSetupException>(() => starting)).Message,
            StringComparison.Ordinal
        );

    private static async Task<int> SellAsync(IKvStore store, ShopDb db)
    {
        var sale =
            int.Parse(
                await store.GetTextAsync("count") ?? "0",
                System.Globalization.CultureInfo.InvariantCulture
            ) + 1;
        await store.SetTextAsync("count", $"{sale}");
        await db.WriteAsync($"sale {sale}");
        return sale;
    }

    private static void AddSale(IWaverlessBuilder waverless) =>
        waverless.AddFunction(
            "shop/sell",
            async (string ending, IKvStore store, ShopDb db, IJobs jobs) =>
            {
                var sale = await SellAsync(store, db);
                await jobs.EnqueueTextAsync("shop/note", $"mail {sale}");
                return ending == "!" ? throw new IOException("planned") : sale;
            },
            f => f.OnMessage().Reads("count").Writes("count").Sends("note").Retry(attempts: 1)
        );
}
