using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Apps;
using Waverless.Flow;
using Waverless.Jobs;
using Waverless.Nodes;
using Waverless.Timers;

namespace Waverless.Storage.Postgres;

public sealed class EndedOwnerTests
{
    [FullRunFact]
    public async Task Concurrent_functions_with_SQL_can_set_the_same_timer()
    {
        var timer = new NamedTimer("t", "work", FunctionTimer.Every(TimeSpan.FromMinutes(4)));
        await using var host = await PostgresHost.StartAsync(
            SharedServer.NewSchema(),
            w =>
                w.AddFunction("a/work", () => 1, f => f.OnMessage())
                    .AddFunction(
                        "a/set",
                        async (NpgsqlTransaction sql, ITimers timers) =>
                        {
                            await using var command = new NpgsqlCommand(
                                "SELECT txid_current()",
                                sql.Connection
                            );
                            await command.ExecuteScalarAsync();
                            await timers.SetAsync(timer);
                        },
                        f => f.Rpc().Sends("work")
                    )
        );
        var timers = host.Services.GetRequiredKeyedService<ITimers>("a");
        var ct = TestContext.Current.CancellationToken;
        await host.TextOfAsync("a/set");
        var next = (await timers.GetAsync("t", 0, ct))!.Next;

        await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => host.TextOfAsync("a/set")));

        Assert.Equal(next, (await timers.GetAsync("t", 0, ct))!.Next);
    }

    [DeepRunFact]
    [ExpectsLog(Faults.Peers)]
    public async Task Each_host_keeps_an_equal_timer_and_removes_the_events_of_timers_and_jobs()
    {
        var (database, ct) = (SharedServer.NewSchema(), TestContext.Current.CancellationToken);
        await using var first = await StartAsync();
        await using var second = await StartAsync();
        PostgresHost[] hosts = [first, second];
        var weekly = new NamedTimer("w", "work", FunctionTimer.Every(TimeSpan.FromDays(7)));
        DateTimeOffset? next = null;
        foreach (var host in hosts)
        {
            var timers = host.Services.GetRequiredKeyedService<ITimers>("a");
            var jobs = host.Services.GetRequiredService<IJobs>();
            await Task.WhenAll(
                Enumerable.Range(0, 8).Select(_ => timers.SetAsync(weekly, 0, ct).AsTask())
            );
            var stored = (await timers.GetAsync("w", 0, ct))!.Next;
            Assert.Equal(next ??= stored, stored);

            await timers.SetAsync(
                new("t", "work", FunctionTimer.Every(FunctionTimer.IntervalMin)),
                0,
                ct
            );
            var id = await jobs.EnqueueTextAsync("a/work", "", null, ct);
            await Eventually.HoldsAsync(() => Postponed() == 2);

            await timers.DeleteAsync("t", 0, ct);
            Assert.True(await jobs.CancelAsync(id, ct));
            await Eventually.HoldsAsync(() => Postponed() == 0);
        }

        int? Postponed() =>
            hosts.Sum(host =>
                host.Services.GetRequiredService<Node>()
                    .Events.Find(new("a", 0))
                    ?.FindLane("work")
                    ?.Counts()
                    .Postponed
            );

        Task<PostgresHost> StartAsync() =>
            PostgresHost.StartAsync(
                database,
                w =>
                    w.AddFunction(
                        "a/work",
                        int () => throw new RetryLaterException(TimeSpan.FromHours(1)),
                        f => f.OnMessage()
                    )
            );
    }
}
