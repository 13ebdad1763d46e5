using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Kv;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>Events whose commits are staged and wait for their log entry.</summary>
public sealed class StagedEventTests
{
    private const string Staged = "wv_log WHERE partition < 0";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [FullRunFact]
    public async Task Further_events_start_up_to_the_limit_and_each_takes_effect_once()
    {
        const int Limit = Apps.FunctionLimits.ConcurrencyDefault;
        var database = SharedServer.NewSchema();
        await SqlDatabase.RunAsync(database, SqlDatabase.Tables);
        await using var host = await PostgresHost.StartAsync(
            $"{database};Maximum Pool Size=16",
            w =>
                w.AddFunction(
                    "shop/order",
                    (string id, NpgsqlTransaction sql) =>
                        SqlDatabase.RunAsync(sql, $"INSERT INTO orders VALUES ({id}, 'tea')"),
                    f => f.OnMessage()
                )
        );
        await host.Node.Triggers.PauseAsync(Ct);
        await Task.WhenAll(
            Enumerable
                .Range(0, 2 * Limit)
                .Select(id =>
                    host.Store("shop").EnqueueTextAsync("shop/order", $"{id}", ct: Ct).AsTask()
                )
        );

        // While the table is locked, no log entry can replace staged commits.
        await SqlDatabase.RunAsync(
            database,
            """
            CREATE TABLE gate ();
            CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql
                AS 'BEGIN LOCK gate; RETURN NULL; END';
            CREATE TRIGGER pass AFTER DELETE ON wv_log EXECUTE FUNCTION pass()
            """
        );
        await using var connection = new NpgsqlConnection($"{database};Pooling=false");
        await connection.OpenAsync(Ct);
        await using var holder = await connection.BeginTransactionAsync(Ct);
        await SqlDatabase.RunAsync(holder, "LOCK gate");
        await host.Node.Triggers.ResumeAsync(Ct);
        await SqlDatabase.WaitAsync(database, $"SELECT count(*) >= {Limit} FROM {Staged}");
        Assert.Equal(Limit, await SqlDatabase.CountAsync(database, Staged));

        await holder.CommitAsync(Ct);
        await SqlDatabase.WaitAsync(database, $"SELECT count(*) = {2 * Limit} FROM orders");
        await SqlDatabase.WaitAsync(database, $"SELECT count(*) = 0 FROM {Staged}");
    }
}
