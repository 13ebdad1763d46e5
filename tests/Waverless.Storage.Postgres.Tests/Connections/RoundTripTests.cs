using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Sql;

namespace Waverless.Storage.Postgres.Connections;

/// <summary>Bounds the round trips to the database, which decide the speed of most functions.</summary>
public sealed class RoundTripTests
{
    private static int Count => DeepRun.Choose(64, 320);

    // Half a round trip more than needed leaves room for new connections and background work.
    [FullRunTheory]
    [InlineData("read", 0.5)]
    [InlineData("write", 1.5)]
    [InlineData("sql", 3.5)]
    [InlineData("queued", 2.5)]
    [Alone]
    public Task A_call_by_itself_needs_few_round_trips(string function, double max) =>
        CheckAsync(
            max,
            async host =>
            {
                for (var call = 0; call < Count; call++)
                {
                    await host.TextOfAsync($"shop/{function}");
                }
            }
        );

    // A message with SQL needs its statement and its commit. It shares the log entry with others.
    [FullRunTheory]
    [InlineData("write", 0.7)]
    [InlineData("sql", 3.0)]
    [InlineData("shared", 1.5)]
    [InlineData("queued", 0.7)]
    [Alone]
    public Task Waiting_messages_share_round_trips(string function, double max) =>
        CheckAsync(
            max,
            async host =>
            {
                var batch = new KvBatch();
                for (var message = 0; message < Count; message++)
                {
                    batch.Enqueue(function, [1]);
                }

                await host.Store("shop").CommitAsync(batch, TestContext.Current.CancellationToken);
                await Eventually.HoldsAsync(() => host.Node.Backlog.Of("shop") == 0);
            },
            // A server that is faster than a busy host would leave no messages to share a round trip.
            delayMs: 10
        );

    private static async Task CheckAsync(double max, Func<PostgresHost, Task> work, int delayMs = 0)
    {
        Requires.Unix("the socket of the server");
        var database = SharedServer.NewSchema();
        await SqlDatabase.RunAsync(database, "CREATE TABLE seen (n integer)");
        using var relay = new CountingRelay(database);
        await using var host = await PostgresHost.StartAsync(
            // Each new connection costs round trips.
            $"{relay.ConnectionString};Maximum Pool Size=12",
            w =>
                w.AddFunction(
                        "shop/read",
                        async (FunctionContext c) => await c.GetTextAsync("k") ?? "",
                        f => f.Rpc().Reads("k")
                    )
                    .AddFunction(
                        "shop/write",
                        async (FunctionContext c) =>
                        {
                            await c.SetTextAsync("k", "v");
                        },
                        f => f.Rpc().OnMessage().Writes("k")
                    )
                    .AddFunction(
                        "shop/sql",
                        (NpgsqlTransaction sql) => InsertAsync(sql),
                        f => f.Rpc().OnMessage()
                    )
                    .AddFunction(
                        "shop/queued",
                        (ISqlQueue sql) => sql.Add($"INSERT INTO seen VALUES ({1})"),
                        f => f.Rpc().OnMessage()
                    )
                    .AddFunction(
                        "shop/shared",
                        (
                            IReadOnlyList<FunctionEvent> events,
                            FunctionContext c,
                            NpgsqlTransaction sql
                        ) => c.ForEachAsync(async _ => await InsertAsync(sql)),
                        f => f.OnMessage().Batch(32, TimeSpan.FromSeconds(1))
                    )
        );
        await work(host);
        relay.Take();
        relay.Delay = TimeSpan.FromMilliseconds(delayMs);

        await work(host);
        var each = (double)relay.Take() / Count;
        TestContext.Current.TestOutputHelper?.WriteLine($"{each} round trips");
        Assert.InRange(each, 0, max);
    }

    private static Task<string> InsertAsync(NpgsqlTransaction sql) =>
        SqlDatabase.RunAsync(sql, "INSERT INTO seen VALUES (1)");
}
