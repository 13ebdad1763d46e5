using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;

namespace Waverless.Storage.Postgres.Database;

/// <summary>Hosts on tables whose rows were copied without their sequences.</summary>
[ExpectsLog(LogId.DatabaseRestored, LogId.TriggersPaused)]
public sealed class CopiedTablesTests
{
    private static readonly string[] Tables =
    [
        "wv_cluster",
        "wv_node",
        "wv_shard",
        "wv_partition",
        "wv_log",
        "wv_record",
    ];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [FullRunFact]
    public async Task A_role_without_rights_on_sequences_gets_new_nodes_and_partitions()
    {
        var (copy, role) = (await CopyAsync(Tables), await SharedServer.NewRoleAsync());
        var schema = await SqlDatabase.RunAsync(copy, "SELECT current_schema()");
        await SqlDatabase.RunAsync(
            copy,
            $"GRANT USAGE ON SCHEMA {schema} TO {role};"
                + $"GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA {schema} TO {role}"
        );
        await using var host = await PostgresHost.StartAsync($"{copy};Username={role}");
        Assert.True(host.Node.Id.Value > 1);
        Assert.Null((await host.Store("new").SetTextAsync("k", "v", Ct)).Reason);
        Assert.Equal("v", await host.Store("old9").GetTextAsync("k", Ct));
    }

    [FullRunFact]
    public async Task A_copy_without_rows_becomes_a_new_cluster()
    {
        await using var host = await PostgresHost.StartAsync(await CopyAsync([]));
        Assert.Null((await host.Store("new").SetTextAsync("k", "v", Ct)).Reason);
    }

    [FullRunTheory]
    [InlineData("wv_cluster")]
    [InlineData("wv_shard")]
    [InlineData("wv_partition")]
    public async Task A_copy_that_lacks_the_rows_of_a_table_is_refused(string missing)
    {
        var copy = await CopyAsync(Tables.Except([missing]));
        Assert.Contains(
            "incomplete copy",
            await PostgresHost.RefusalAsync(w => w.UsePostgres(copy)),
            StringComparison.Ordinal
        );
    }

    private static async Task<string> CopyAsync(IEnumerable<string> filled)
    {
        var (original, copy) = (SharedServer.NewSchema(), SharedServer.NewSchema());
        await using (var host = await PostgresHost.StartAsync(original))
        {
            for (var i = 0; i < 10; i++)
            {
                await host.Store($"old{i}").SetTextAsync("k", "v", Ct);
            }
        }

        var from = await SqlDatabase.RunAsync(original, "SELECT current_schema()");
        var create = Tables.Select(table =>
            $"CREATE TABLE {table} (LIKE {from}.{table} INCLUDING ALL)"
        );
        var fill = filled.Select(table =>
            $"INSERT INTO {table} OVERRIDING SYSTEM VALUE TABLE {from}.{table}"
        );
        await SqlDatabase.RunAsync(copy, string.Join(';', create.Concat(fill)));
        return copy;
    }
}
