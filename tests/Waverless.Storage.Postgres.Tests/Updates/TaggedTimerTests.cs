using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Timers;

namespace Waverless.Storage.Postgres.Updates;

public sealed class TaggedTimerTests
{
    [FullRunFact]
    [ExpectsLog(Faults.Peers)]
    public async Task A_timer_whose_alarm_an_earlier_release_has_deleted_fires_on_the_next_owner()
    {
        var (database, caller, commit) = (SharedServer.NewSchema(), default(string), new Commit());
        var due = TimeProvider.System.GetUtcNow().AddMinutes(-1);
        var timer = new TimerRecord
        {
            Function = "tick",
            When = FunctionTimer.Once(due),
            NextMs = due.ToUnixTimeMilliseconds(),
            Context = new() { Baggage = new([(BaggageTag.Caller, "ann")]) },
        };
        commit.Put(TimerKeys.TimerOf("t", null), timer.Encode(), KeyArea.System);
        await using (var first = await StartAsync())
        {
            await first.Store("a").SetTextAsync("k", "", TestContext.Current.CancellationToken);
            var engine = first.Services.GetRequiredService<IStorageEngine>();
            Assert.True(
                (
                    await engine.CommitAsync(
                        new("a", 0),
                        commit,
                        TestContext.Current.CancellationToken
                    )
                ).IsCommitted
            );
        }

        await using var second = await StartAsync();

        await Eventually.HoldsAsync(() => caller == "ann");

        Task<PostgresHost> StartAsync() =>
            PostgresHost.StartAsync(
                database,
                w =>
                    w.AddFunction(
                        "a/tick",
                        (FunctionContext c) => caller = c.CallerId,
                        f => f.OnMessage()
                    )
            );
    }
}
