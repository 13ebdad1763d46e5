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
    public async Task Tables_of_format_1_open_with_all_data_and_are_upgraded_after_a_day()
    {
        var database = SharedServer.NewSchema();
        var dump = Path.Combine(AppContext.BaseDirectory, "Database", "format-1.sql");
        await SqlDatabase.RunAsync(database, await File.ReadAllTextAsync(dump, Ct));
        await MakeFirstFormatAsync(database);
        await SqlDatabase.RunAsync(database, "UPDATE wv_node SET seen = now()");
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

            // A host of format 1 reads the last revision from this column.
            var written = await bank.SetTextAsync("doc", "b", Ct);
            Assert.Equal(
                (long)written.Revision.Number,
                await SqlDatabase.RunAsync(
                    database,
                    "SELECT revision FROM wv_partition WHERE app = 'bank'"
                )
            );
        }

        await SqlDatabase.RunAsync(
            database,
            """
            UPDATE wv_record SET value = convert_to(
                regexp_replace(convert_from(value, 'UTF8'), '\d+ 0$', '1 0'), 'UTF8'
            ) WHERE partition = 0 AND key = 'origin'
            """
        );
        await (await StartAsync()).DisposeAsync();
        Assert.Equal("1 true", await SqlDatabase.RunAsync(database, State));

        await SqlDatabase.RunAsync(
            database,
            "UPDATE wv_node SET seen = seen - interval '25 hours'"
        );
        await using var later = await StartAsync();
        Assert.Equal("3 false", await SqlDatabase.RunAsync(database, State));
        Assert.Equal("b", await later.Store("bank").GetTextAsync("doc", Ct));
        Assert.Equal(1, await SqlDatabase.CountAsync(database, "wv_node"));
        Assert.Equal(
            1,
            await SqlDatabase.CountAsync(
                database,
                "wv_record WHERE partition = 0 AND key LIKE 'node/%/certificate'"
            )
        );
    }

    [Fact]
    public async Task Tables_of_format_2_get_no_staged_commits_until_their_hosts_have_gone()
    {
        var database = SharedServer.NewSchema();
        await (await PostgresHost.StartAsync(database)).DisposeAsync();
        await SqlDatabase.RunAsync(
            database,
            $"""
            {SqlDatabase.Tables}
            UPDATE wv_cluster SET format = 2;
            DELETE FROM wv_record WHERE partition = 0 AND key = 'node/1/format';
            ALTER TABLE wv_log ADD CHECK (partition > 0);
            UPDATE wv_record SET value = convert_to(
                regexp_replace(convert_from(value, 'UTF8'), '\d+ 0$', '1 0'), 'UTF8'
            ) WHERE partition = 0 AND key = 'origin'
            """
        );
        await using (var host = await PostgresHost.StartAsync(database, w => w.AddSqlFunction()))
        {
            await Task.WhenAll(
                Enumerable
                    .Range(0, 24)
                    .Select(id => host.SqlAsync($"INSERT INTO orders VALUES ({id}, 'tea')"))
            );
            await host.SqlAsync("SELECT 1");
        }

        Assert.Equal("2 false", await SqlDatabase.RunAsync(database, State));
        await SqlDatabase.RunAsync(
            database,
            "UPDATE wv_node SET seen = seen - interval '25 hours' WHERE node = 1"
        );
        await using var later = await PostgresHost.StartAsync(database);
        Assert.Equal("3 false", await SqlDatabase.RunAsync(database, State));
        Assert.Equal("SELECT 1", await later.Store("shop").GetTextAsync("last", Ct));
    }

    [Fact]
    public async Task New_tables_contain_no_authority_key_and_a_newer_format_is_rejected()
    {
        var database = SharedServer.NewSchema();
        await (await PostgresHost.StartAsync(database)).DisposeAsync();
        Assert.Equal("3 false", await SqlDatabase.RunAsync(database, State));
        await SqlDatabase.RunAsync(database, "UPDATE wv_cluster SET format = 4");
        Assert.Contains(
            "have format 4",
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
}
