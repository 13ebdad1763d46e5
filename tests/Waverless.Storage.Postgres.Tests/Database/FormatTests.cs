using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;
using Waverless.Transport.Identity;

namespace Waverless.Storage.Postgres.Database;

/// <summary>Tables that other versions have written.</summary>
public sealed class FormatTests
{
    private const string State =
        "SELECT format || ' ' || (authority LIKE '%PRIVATE KEY%') FROM wv_cluster";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Tables_of_format_1_are_converted_once_and_keep_all_data()
    {
        var database = SharedServer.NewSchema();
        await RestoreFirstFormatAsync(database);
        var mail = new TaskCompletionSource<string>();
        Task<PostgresHost> StartAsync() =>
            PostgresHost.StartAsync(
                database,
                w =>
                    w.AddFunction(
                            "ledger/mail",
                            (string id) => mail.TrySetResult(id),
                            f => f.OnMessage()
                        )
                        .AddFunction("ledger/tick", () => { }, f => f.Timer("2s"))
            );
        NodeLog.Expect(LogId.TimerRunsSkipped);
        await using (var host = await StartAsync())
        {
            var bank = host.Store("bank");
            Assert.Equal(
                ("3", "1", "1"),
                (
                    await bank.GetTextAsync("n_kept", Ct),
                    await bank.GetTextAsync("n_other", Ct),
                    await bank.GetTextAsync("n_late", Ct)
                )
            );
            Assert.Equal(225728781478953UL, (await bank.GetAsync("doc", Ct))!.Value.Number);
            Assert.Equal("invoice-1", await mail.Task.WaitAsync(Ct));
            Assert.Equal("3 false", await SqlDatabase.RunAsync(database, State));
            Assert.Contains(host.Log, IsConversion);
            Assert.True((await bank.SetTextAsync("doc", "b", Ct)).IsCommitted);
        }

        await using var later = await StartAsync();
        Assert.DoesNotContain(later.Log, IsConversion);
        Assert.Equal("b", await later.Store("bank").GetTextAsync("doc", Ct));

        static bool IsConversion(string line) =>
            line.Contains("from format 1 to format 3", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Tables_of_format_2_are_converted_and_accept_concurrent_SQL()
    {
        var database = SharedServer.NewSchema();
        await using (var first = await PostgresHost.StartAsync(database))
        {
            await first.Store("shop").SetTextAsync("tea", "3", Ct);
        }

        await SqlDatabase.RunAsync(
            database,
            $"""
            {SqlDatabase.Tables}
            UPDATE wv_cluster SET format = 2;
            DELETE FROM wv_record WHERE partition = 0 AND key = 'node/1/format'
            """
        );
        await using var host = await PostgresHost.StartAsync(database, w => w.AddSqlFunction());
        await Task.WhenAll(
            Enumerable
                .Range(0, 24)
                .Select(id => host.SqlAsync($"INSERT INTO orders VALUES ({id}, 'tea')"))
        );

        Assert.Equal("3 false", await SqlDatabase.RunAsync(database, State));
        Assert.Equal("3", await host.Store("shop").GetTextAsync("tea", Ct));
        Assert.Equal(24, await SqlDatabase.CountAsync(database, "orders"));
    }

    [Theory]
    [InlineData("present = true")]
    [InlineData("beat = 0")]
    public async Task A_running_or_starting_host_that_cannot_read_format_3_stops_the_start(
        string change
    )
    {
        var database = SharedServer.NewSchema();
        await RestoreFirstFormatAsync(database);
        await SqlDatabase.RunAsync(
            database,
            $"UPDATE wv_node SET {change}, seen = now() + interval '1 hour'"
        );

        var error = await PostgresHost.RefusalAsync(w => w.UsePostgres(database));

        Assert.Contains(
            "node 1 at 127.0.0.1. Stop all of these hosts",
            error,
            StringComparison.Ordinal
        );
        Assert.Equal("1 true", await SqlDatabase.RunAsync(database, State));
        Assert.Equal(false, await SqlDatabase.RunAsync(database, "SELECT leaving FROM wv_node"));
    }

    [Fact]
    public async Task A_conversion_takes_a_silent_host_that_cannot_read_format_3_out_of_service()
    {
        await using var place = new PostgresPlace();
        await RestoreFirstFormatAsync(place.Database);
        await SqlDatabase.RunAsync(
            place.Database,
            "UPDATE wv_node SET present = true, ready = true, seen = now() - interval '11 seconds'"
        );

        await place.OpenLogAsync();
        await ClusterTables.OpenAsync(place.Connections, name: null, isRestored: false, Ct);

        Assert.Equal("3 false", await SqlDatabase.RunAsync(place.Database, State));
        Assert.Equal(
            true,
            await SqlDatabase.RunAsync(place.Database, "SELECT leaving AND NOT ready FROM wv_node")
        );
    }

    [FullRunFact]
    public async Task A_running_host_that_can_read_format_3_keeps_serving_after_a_conversion()
    {
        var database = SharedServer.NewSchema();
        await using var running = await PostgresHost.StartAsync(database);
        await running.Store("shop").SetTextAsync("tea", "3", Ct);
        await MakeFirstFormatAsync(database);

        await using var next = await PostgresHost.StartAsync(database);

        Assert.Equal("3 false", await SqlDatabase.RunAsync(database, State));
        Assert.Equal(0, await SqlDatabase.CountAsync(database, "wv_node WHERE leaving"));
        Assert.Equal("3", await next.Store("shop").GetTextAsync("tea", Ct));
    }

    [Fact]
    public async Task New_tables_contain_no_authority_key_and_a_newer_format_is_rejected()
    {
        var database = SharedServer.NewSchema();
        await (await PostgresHost.StartAsync(database)).DisposeAsync();
        Assert.Equal("3 false", await SqlDatabase.RunAsync(database, State));
        await SqlDatabase.RunAsync(database, "UPDATE wv_cluster SET format = 5");
        Assert.Contains(
            "have format 5",
            await PostgresHost.RefusalAsync(w => w.UsePostgres(database)),
            StringComparison.Ordinal
        );
    }

    /// <summary>
    /// Gives tables format 1 and a new authority. Returns the authority's certificate and key.
    /// </summary>
    internal static async Task<string> MakeFirstFormatAsync(string database)
    {
        using var authority = ClusterAuthority.Create("waverless");
        var pem = authority.ExportPem();
        await SqlDatabase.RunAsync(
            database,
            $"UPDATE wv_cluster SET format = 1, authority = '{pem}'"
        );
        return pem;
    }

    /// <summary>Creates a cluster of release 1.0.0 whose host has just stopped.</summary>
    private static async Task RestoreFirstFormatAsync(string database)
    {
        var dump = Path.Combine(AppContext.BaseDirectory, "Database", "format-1.sql");
        await SqlDatabase.RunAsync(database, await File.ReadAllTextAsync(dump, Ct));
        await MakeFirstFormatAsync(database);
        await SqlDatabase.RunAsync(database, "UPDATE wv_node SET seen = now()");
    }
}
