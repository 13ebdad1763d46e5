using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Waverless.Cluster;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Storage.Postgres.Database;

[ExpectsLog(Faults.Database | Faults.Store, LogId.Evicted)]
public sealed class LostTablesTests
{
    private const string Tables = "wv_cluster, wv_node, wv_shard, wv_partition, wv_log, wv_record";

    [FullRunTheory]
    [InlineData("TRUNCATE")]
    [InlineData("DROP TABLE")]
    public async Task Calls_health_and_the_log_report_lost_tables(string verb)
    {
        var database = SharedServer.NewSchema();
        await using var host = await StartAsync(database);

        // Waiting for some tables while holding others could deadlock with the node.
        await SqlDatabase.WaitAsync(
            database,
            $"""
            DO $$ BEGIN
                LOCK {Tables} NOWAIT;
                {verb} {Tables};
                SET test.done = true;
            EXCEPTION WHEN lock_not_available THEN
            END $$;
            SELECT current_setting('test.done', true) = 'true'
            """
        );

        await AssertReportedAsync(host);
    }

    [FullRunFact]
    public async Task Calls_health_and_the_log_report_a_dropped_database()
    {
        var (name, database) = await SharedServer.NewDatabaseAsync();
        await using var host = await StartAsync(database);

        await SqlDatabase.RunAsync(
            SharedServer.Server.ConnectionString,
            $"DROP DATABASE {name} (FORCE)"
        );

        await AssertReportedAsync(host);
    }

    [FullRunFact]
    public async Task A_host_continues_when_its_tables_return()
    {
        var database = SharedServer.NewSchema();
        await using var host = await StartAsync(database);

        await SqlDatabase.RunAsync(database, "ALTER TABLE wv_cluster RENAME TO away");
        await Eventually.HoldsAsync(() => host.Node.Cluster!.DataAlert == DataAlert.TablesLost);
        await SqlDatabase.RunAsync(database, "ALTER TABLE away RENAME TO wv_cluster");
        await Eventually.HoldsAsync(() => host.Node.Cluster!.DataAlert is null);

        Assert.Equal("kept", await host.Store("used").GetTextAsync("key"));
    }

    private static async Task<PostgresHost> StartAsync(string database)
    {
        var host = await PostgresHost.StartAsync(
            database,
            waverless =>
                waverless
                    // The event of a lost commit would delay the stop.
                    .Configure(options => options.DrainTimeout = TimeSpan.FromMilliseconds(1))
                    .AddFunction("used/run", (string text) => text, f => f.OnMessage())
                    .AddFunction("unused/run", (string text) => text, f => f.OnMessage())
        );
        await host.Store("used").SetTextAsync("key", "kept");
        return host;
    }

    private static async Task AssertReportedAsync(PostgresHost host)
    {
        var (jobs, text) = (host.Services.GetRequiredService<IJobs>(), DataAlert.TablesLost.Text);

        await Task.WhenAll(
            FailsAsync(jobs.EnqueueTextAsync("unused/run", "")),
            FailsAsync(jobs.EnqueueTextAsync("used/run", ""))
        );
        await FailsAsync(host.Store("used").GetTextAsync("key"));

        var health = await host
            .Services.GetRequiredService<HealthCheckService>()
            .CheckHealthAsync();
        Assert.Equal(HealthStatus.Unhealthy, health.Status);
        Assert.Equal(text, health.Entries["waverless-ready"].Description);
        Assert.Single(
            host.Log,
            line => line.StartsWith($"Critical: {text}", StringComparison.Ordinal)
        );

        async Task FailsAsync<T>(ValueTask<T> call) =>
            Assert.Contains(
                text,
                (await Assert.ThrowsAnyAsync<Exception>(call.AsTask)).Message,
                StringComparison.Ordinal
            );
    }
}
