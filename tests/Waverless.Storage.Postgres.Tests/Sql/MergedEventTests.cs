using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>Debounced messages and sets of keys whose senders have SQL transactions.</summary>
public sealed class MergedEventTests
{
    private const int Keys = 8;
    private const int Rounds = 12;

    private readonly string _database = SharedServer.NewSchema();
    private readonly ConcurrentQueue<int> _saved = new();

    [DeepRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_key_ends_with_its_last_message_and_each_set_runs_once(bool restarts)
    {
        await SqlDatabase.RunAsync(_database, SqlDatabase.Tables);
        if (restarts)
        {
            await using var first = await StartAsync();
            await first.Node.Triggers.PauseAsync();
            await SendAsync(first);
        }

        await using var host = await StartAsync();
        if (restarts)
        {
            await host.Node.Triggers.ResumeAsync();
        }
        else
        {
            await SendAsync(host);
        }

        await SqlDatabase.WaitAsync(_database, $"SELECT count(*) >= {Keys} FROM lines");
        await Eventually.HoldsAsync(() =>
            _saved.Count(id => id / Keys == Rounds - 1) >= Keys && host.Node.Backlog.Of("shop") == 0
        );
        Assert.Equal(Keys, await SqlDatabase.CountAsync(_database, "lines"));
        Assert.All(
            _saved.GroupBy(id => id % Keys),
            runs => Assert.Equal(runs.Distinct().Order(), runs)
        );
        Assert.InRange(_saved.Count, Keys, restarts ? Keys : Keys * Rounds);
        await Eventually.HoldsAsync(async () =>
        {
            var left = await host.Node.Engine.ScanAsync(
                new("shop", 0),
                KvRange.Prefix("debounce/"),
                ReadOptions.System,
                default
            );
            return left.Entries.Count == 0;
        });
    }

    private static Task SendAsync(PostgresHost host) =>
        Task.WhenAll(
            Enumerable
                .Range(0, Keys)
                .Select(async key =>
                {
                    for (var id = key; id < Keys * Rounds; id += Keys)
                    {
                        await host.TextOfAsync("shop/order", id);
                    }
                })
        );

    // The parts of each set come from concurrent senders.
    private static async Task OrderAsync(int id, FunctionContext context, NpgsqlTransaction sql)
    {
        await SqlDatabase.RunAsync(sql, $"INSERT INTO orders VALUES ({id}, 'tea')");
        await context.SetTextAsync($"part_{id / Rounds}_{id}", "");
        var options = new MessageOptions { Debounce = Debounce.AtMostOneWaiting($"{id % Keys}") };
        await context.EnqueueTextAsync("save", $"{id}", options);
    }

    private Task<PostgresHost> StartAsync() =>
        PostgresHost.StartAsync(
            _database,
            waverless =>
                waverless
                    .AddFunction(
                        "shop/order",
                        OrderAsync,
                        f => f.Rpc().Writes("part_{}_{}").Sends("save")
                    )
                    .AddFunction("shop/save", (int id) => _saved.Enqueue(id), f => f.OnMessage())
                    .AddFunction(
                        "shop/join",
                        (int job, NpgsqlTransaction sql) =>
                            SqlDatabase.RunAsync(sql, $"INSERT INTO lines VALUES ({job})"),
                        f => f.OnAllParts("part_{job}_{n}", Rounds)
                    )
        );
}
