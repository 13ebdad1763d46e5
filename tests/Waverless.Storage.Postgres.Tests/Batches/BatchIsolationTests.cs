using Microsoft.Extensions.DependencyInjection;
using Npgsql;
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

    private static Task RunAsync(string sql, FunctionContext context) =>
        sql == "none"
            ? Task.CompletedTask
            : SqlDatabase.RunAsync(context.Services.GetRequiredService<NpgsqlTransaction>(), sql);
}
