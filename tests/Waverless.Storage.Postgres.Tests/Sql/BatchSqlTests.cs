using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Storage.Postgres.Updates;

namespace Waverless.Storage.Postgres.Sql;

public sealed class BatchSqlTests
{
    [FullRunFact]
    [ExpectsLog(LogId.BatchFailed, LogId.EventFailed, LogId.DeadLetter)]
    public async Task A_batch_does_not_commit_the_rows_of_a_failed_event()
    {
        var database = SharedServer.NewSchema();
        await using var host = await PostgresHost.StartAsync(
            database,
            w =>
                w.AddFunction(
                    "a/add",
                    (FunctionContext c, NpgsqlTransaction sql) =>
                        c.ForEachAsync(async one =>
                        {
                            await SqlDatabase.RunAsync(
                                sql,
                                $"INSERT INTO seen VALUES ({one.Payload.Span[0]})"
                            );
                            Assert.NotEqual(2, one.Payload.Span[0]);
                        }),
                    f => f.OnMessage().Batch(3, TimeSpan.FromMilliseconds(50)).Retry(1)
                )
        );
        await SqlDatabase.RunAsync(database, "CREATE TABLE seen (n integer)");

        await host.Store("a")
            .CommitAsync(
                new KvBatch().Enqueue("add", [1]).Enqueue("add", [2]).Enqueue("add", [4]),
                TestContext.Current.CancellationToken
            );

        await Eventually.HoldsAsync(async () => await host.CountDeadLettersAsync() == 1);
        await SqlDatabase.WaitAsync(database, "SELECT sum(n) >= 5 FROM seen");
        Assert.Equal(5L, await SqlDatabase.RunAsync(database, "SELECT sum(n) FROM seen"));
    }
}
