using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Testing;

namespace Waverless.Storage.Postgres.Batches;

public sealed class BatchIsolationTests
{
    [FullRunTheory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task An_event_does_not_get_the_SQL_settings_of_an_earlier_event(int skipped)
    {
        var database = SharedServer.NewSchema();
        await SqlDatabase.RunAsync(database, "CREATE TABLE seen (tenant text)");
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .UseDefaults("1.3")
                .UsePostgres(database)
                .AddFunction(
                    "shop/f",
                    RunAsync,
                    f => f.OnMessage().Batch(8, TimeSpan.FromSeconds(1))
                )
        );
        const string Insert =
            "INSERT INTO seen VALUES (concat('[', current_setting('app.tenant', true), ']'))";
        string[] statements = ["none", $"SET LOCAL app.tenant = 'a'; {Insert}", Insert];
        var batch = new KvBatch();
        Array.ForEach(statements[skipped..], sql => batch.EnqueueJson("f", sql));

        await host.Store("shop").CommitAsync(batch).EnsureCommittedAsync();
        await host.AdvanceAsync(TimeSpan.FromSeconds(2));

        Assert.Equal(
            "[] [a]",
            await SqlDatabase.RunAsync(
                database,
                "SELECT string_agg(tenant, ' ' ORDER BY length(tenant)) FROM seen"
            )
        );
    }

    [FullRunTheory]
    [InlineData("1.3", false)]
    [InlineData("1.2", true)]
    public async Task After_a_call_an_event_sees_the_rows_that_earlier_events_have_updated(
        string level,
        bool hasUnsavedChange
    )
    {
        var database = SharedServer.NewSchema();
        await SqlDatabase.RunAsync(
            database,
            $"{NotesDb.Table}; INSERT INTO \"Notes\" VALUES ('old', 0)"
        );
        var (calls, seen) = (0, new List<int>());
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .UseDefaults(level)
                .UsePostgres(database)
                .AddFunction("shop/count", () => $"{++calls}", f => f.Rpc())
                .AddFunction(
                    "shop/f",
                    LoopAsync,
                    f => f.OnMessage().Batch(8, TimeSpan.FromSeconds(1))
                )
                .Services.AddWaverlessDbContext<NotesDb>(options => options.UseNpgsql(database))
        );
        var batch = new KvBatch();
        Array.ForEach(["a", "b", "c"], text => batch.EnqueueJson("f", text));

        await host.Store("shop").CommitAsync(batch).EnsureCommittedAsync();
        await host.AdvanceAsync(TimeSpan.FromSeconds(2));

        Assert.Equal([0, 10, 20], seen);
        Assert.Equal(1, calls);
        Assert.Equal(
            hasUnsavedChange ? "new 30" : "old 30",
            await SqlDatabase.RunAsync(database, """SELECT "Run" || ' ' || "Value" FROM "Notes" """)
        );

        async Task LoopAsync(IReadOnlyList<FunctionEvent> events, FunctionContext context)
        {
            await context.CallAsync(new("shop", "count"), Payload.None);
            var db = context.Services.GetRequiredService<NotesDb>();
            foreach (var item in events)
            {
                context.Begin(item);
                var note = await db.Notes.SingleAsync();
                seen.Add(note.Value);
                if (hasUnsavedChange)
                {
                    db.Entry(note).Property(one => one.Run).CurrentValue = "new";
                }

                await db.Notes.ExecuteUpdateAsync(all =>
                    all.SetProperty(one => one.Value, one => one.Value + 10)
                );
            }
        }
    }

    [FullRunTheory]
    [InlineData(true, "1")]
    [InlineData(false, "0")]
    public async Task The_reload_of_a_deleted_row_deletes_no_dependents(
        bool movesBook,
        string books
    )
    {
        var database = SharedServer.NewSchema();
        await SqlDatabase.RunAsync(database, ShelvesDb.Tables);
        var saved = new List<int>();
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .UseDefaults("1.3")
                .UsePostgres(database)
                .AddFunction("shop/other", () => "done", f => f.Rpc())
                .AddFunction(
                    "shop/f",
                    LoopAsync,
                    f => f.OnMessage().Batch(8, TimeSpan.FromSeconds(1))
                )
                .Services.AddWaverlessDbContext<ShelvesDb>(options => options.UseNpgsql(database))
        );
        var batch = new KvBatch();
        Array.ForEach(["a", "b"], text => batch.EnqueueJson("f", text));

        await host.Store("shop").CommitAsync(batch).EnsureCommittedAsync();
        await host.AdvanceAsync(TimeSpan.FromSeconds(2));

        Assert.Equal([0], saved);
        Assert.Equal(
            books,
            await SqlDatabase.RunAsync(database, """SELECT count(*)::text FROM "Books" """)
        );

        async Task LoopAsync(IReadOnlyList<FunctionEvent> events, FunctionContext context)
        {
            await context.CallAsync(new("shop", "other"), Payload.None);
            var db = context.Services.GetRequiredService<ShelvesDb>();
            context.Begin(events[0]);
            await db.Shelves.LoadAsync();
            await db.Books.LoadAsync();
            if (movesBook)
            {
                await db.Books.ExecuteUpdateAsync(all => all.SetProperty(one => one.ShelfId, 2));
            }

            await db.Shelves.Where(one => one.Id == 1).ExecuteDeleteAsync();
            context.Begin(events[1]);
            saved.Add(await db.SaveChangesAsync());
        }
    }

    private static Task RunAsync(string sql, FunctionContext context) =>
        sql == "none"
            ? Task.CompletedTask
            : SqlDatabase.RunAsync(context.Services.GetRequiredService<NpgsqlTransaction>(), sql);

    internal sealed class ShelvesDb(DbContextOptions<ShelvesDb> options) : DbContext(options)
    {
        public const string Tables = """
            CREATE TABLE "Shelves" ("Id" int PRIMARY KEY, "Labels" jsonb DEFAULT '[{"Text":"a"}]');
            CREATE TABLE "Books" ("Id" int, "ShelfId" int REFERENCES "Shelves" ON DELETE CASCADE);
            INSERT INTO "Shelves" VALUES (1), (2);
            INSERT INTO "Books" VALUES (1, 1)
            """;

        public DbSet<Shelf> Shelves => Set<Shelf>();

        public DbSet<Book> Books => Set<Book>();

        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.Entity<Shelf>().OwnsMany(shelf => shelf.Labels).ToJson();
    }

    internal sealed class Shelf
    {
        public int Id { get; set; }

        public List<Book> Books { get; set; } = [];

        public List<Label> Labels { get; set; } = [];
    }

    internal sealed class Book
    {
        public int Id { get; set; }

        public int ShelfId { get; set; }
    }

    internal sealed class Label
    {
        public string Text { get; set; } = "";
    }
}
