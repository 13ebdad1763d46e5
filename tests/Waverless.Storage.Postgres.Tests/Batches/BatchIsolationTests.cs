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
    [InlineData(true, 1, new[] { 0, 10, 20 })]
    [InlineData(false, 4, new[] { 0, 0, 10, 20 })]
    [ExpectsLog(Faults.Functions, LogId.BatchFailed)]
    public async Task After_a_call_outdated_entities_fail_the_batch(
        bool clears,
        int runs,
        int[] values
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
                .UsePostgres(database)
                .AddFunction("shop/count", () => $"{++calls}", f => f.Rpc())
                .AddFunction(
                    "shop/f",
                    LoopAsync,
                    f => f.OnMessage().Concurrency(1).Batch(8, TimeSpan.FromSeconds(1))
                )
                .Services.AddWaverlessDbContext<NotesDb>(options => options.UseNpgsql(database))
        );
        var batch = new KvBatch();
        Array.ForEach(["a", "b", "c"], text => batch.EnqueueJson("f", text));

        await host.Store("shop").CommitAsync(batch).EnsureCommittedAsync();
        await host.AdvanceAsync(TimeSpan.FromSeconds(2));

        Assert.Equal(values, seen);
        Assert.Equal(runs, calls);
        Assert.Equal(
            "old 30",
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
                await db.Notes.ExecuteUpdateAsync(all =>
                    all.SetProperty(one => one.Value, one => one.Value + 10)
                );
                if (clears)
                {
                    db.ChangeTracker.Clear();
                }
            }
        }
    }

    private static Task RunAsync(string sql, FunctionContext context) =>
        sql == "none"
            ? Task.CompletedTask
            : SqlDatabase.RunAsync(context.Services.GetRequiredService<NpgsqlTransaction>(), sql);
}
