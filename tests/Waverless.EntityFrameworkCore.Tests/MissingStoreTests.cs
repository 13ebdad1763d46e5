using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Waverless.EntityFrameworkCore.Relational;
using Waverless.EntityFrameworkCore.Support;
using Waverless.Tenancy;
using static Waverless.EntityFrameworkCore.Support.Shop;

namespace Waverless.EntityFrameworkCore;

/// <summary>The database records its data folders, and the hosts report missing ones.</summary>
[ExpectsLog(LogId.StoreMissing)]
public sealed class MissingStoreTests(Databases databases)
{
    public static TheoryData<string> All => ["sqlite", "mariadb", "npgsql"];

    [Theory, MemberData(nameof(All))]
    public async Task A_lost_folder_is_reported_after_each_start_until_its_statement_has_run(
        string provider
    )
    {
        var database = await databases.CreateAsync(provider);
        var (lost, folder) = (databases.NewPath(), databases.NewPath());
        await SendInAsync(database, lost, "a");
        await using (var replacement = await StartAsync(database, folder))
        {
            Assert.Single(await FindMissingAsync(replacement));
        }

        await using var shop = await StartAsync(database, folder);
        var report = Assert.Single(await FindMissingAsync(shop));
        Assert.Contains(lost, report, StringComparison.Ordinal);
        Assert.Contains("UseDbContextStorage", report, StringComparison.Ordinal);
        await shop.Db.Database.ExecuteSqlRawAsync(report.Split("run: ")[1], Ct);

        Assert.Empty(await FindMissingAsync(shop));
    }

    [Theory, MemberData(nameof(All))]
    public async Task A_second_host_is_reported_only_while_it_is_stopped(string provider)
    {
        await using var shop = await StartAsync(databases, provider);
        var folder = databases.NewPath();
        await using (var other = await StartAsync(shop.Database, folder))
        {
            Assert.Empty(await FindMissingAsync(shop, other));
        }

        Assert.Single(await FindMissingAsync(shop));
        await using var again = await StartAsync(shop.Database, folder);
        Assert.Empty(await FindMissingAsync(shop, again));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_restored_folder_is_reported_if_it_lacks_a_delivery(bool isOlder)
    {
        var database = await databases.CreateAsync("sqlite");
        var (folder, backup) = (databases.NewPath(), databases.NewPath());
        await SendInAsync(database, folder, "a");
        foreach (var file in Directory.GetFiles(folder, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(backup, Path.GetRelativePath(folder, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }

        if (isOlder)
        {
            await SendInAsync(database, folder, "a", "b");
        }

        await using var shop = await StartAsync(database, backup);

        Assert.Equal(isOlder ? 1 : 0, (await FindMissingAsync(shop)).Length);
    }

    [Fact]
    public async Task A_single_idle_host_writes_no_heartbeats()
    {
        await using var shop = await StartAsync(databases, "sqlite");

        Assert.Empty(await FindMissingAsync(shop));

        var row = await shop.Db.Set<Dictionary<string, object>>("WaverlessInbox").SingleAsync(Ct);
        Assert.Equal(1L, row["Token"]);
    }

    [Fact]
    public async Task An_erasure_that_reads_the_row_of_a_store_as_a_result_keeps_it()
    {
        await using var shop = await StartAsync(
            databases,
            "sqlite",
            waverless => waverless.UseTenants(tenants => tenants.FromClaim("tid"))
        );
        await shop.Get<StoreRegistry>().CheckAsync(Ct);
        await shop.Get<StoreRecords>().EnsureIdAsync("shop", StoreRecords.Store, Ct);

        // Release 1.3.0 lists the row with any value.
        await shop.Db.Database.ExecuteSqlAsync($"UPDATE WaverlessInbox SET Store = 1", Ct);
        using var across = TenantScope.BeginAcross();
        await shop.Get<ITenants>().EraseAsync("acme", ct: Ct);
        await shop.Get<RowOutbox>().DeleteAsync(_ => true, Ct);

        Assert.Equal(1, await shop.Database.CountAsync("WaverlessInbox"));
    }

    /// <summary>Runs a host until the last of the notes has passed the outbox.</summary>
    private static async Task SendInAsync(Database database, string folder, params string[] notes)
    {
        await using var shop = await StartAsync(database, folder);
        await using var transaction = await shop.Db.Database.BeginTransactionAsync(Ct);
        await shop.NoteAsync(notes[^1]);
        await transaction.CommitAsync(Ct);
        await database.ExpectAsync(notes);
    }

    /// <summary>Lets the hosts take turns with their checks, and returns their reports.</summary>
    private static async Task<string[]> FindMissingAsync(params Shop[] shops)
    {
        for (var round = 0; round <= StoreRegistry.MissedHeartbeatsMax; round++)
        {
            foreach (var shop in shops)
            {
                await shop.Get<StoreRegistry>().CheckAsync(Ct);
            }
        }

        return
        [
            .. shops
                .SelectMany(shop => shop.Get<StoreRecords>().Node.Health.Failing)
                .Select(work => work.Reason),
        ];
    }
}
