using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;
using Waverless.Workflows;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>Cycles in which the holder of the row cannot take its locks in advance.</summary>
public sealed class GivingWayTests
{
    private readonly Bank _bank = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [FullRunFact]
    public async Task The_holder_of_a_lock_does_not_give_way_to_ever_newer_calls()
    {
        const int RoundsMax = 10;
        await using var host = await StartAsync();

        // Both functions queue after a conflict. The runs are slow, so that later holds do not time out.
        var slow = Task.WhenAll(
            Bank.CallAsync(host, "key:a set:one wait:written"),
            Bank.CallAsync(host, "key:a set:two wait:written", function: "plain")
        );
        await Bank.CallAsync(host, "wait:one wait:two key:a");
        await Task.Delay(TimeSpan.FromSeconds(1), Ct);
        _bank.Signal("written").SetResult();
        await slow;

        var oldest = Bank.CallAsync(
            host,
            "set:began# wait:busy# lock:c lock:b set:lock# wait:key# key:a",
            "oldest",
            function: "plain"
        );
        List<Task<InvocationResult>> newer = [];
        for (
            var run = 1;
            await Task.WhenAny(oldest, _bank.Signal($"began{run}").Task) != oldest;
            run++
        )
        {
            Assert.True(run <= RoundsMax, $"The oldest call has given way {RoundsMax} times.");

            // The wait for a busy lock ends the commit right, which would otherwise protect the call.
            await using (await host.Store("bank").LockAsync("k_c", ct: Ct))
            {
                _bank.Signal($"busy{run}").SetResult();
                await Task.WhenAll([.. newer, Task.Delay(50, Ct)]);
            }

            newer.Add(
                Bank.CallAsync(host, $"wait:lock{run} key:a set:key{run} wait:row{run} row:1")
            );
            newer.Add(Bank.CallAsync(host, $"row:1 set:row{run} wait:lock{run} call:bank/lock:b"));
        }

        Assert.All(await Task.WhenAll([oldest, .. newer]), result => Assert.Null(result.Error));
        Assert.Equal(1, _bank.RunsOf("oldest"));
    }

    // With `row:#`, each run takes another row. It could get the same row again before the waiter does.
    [FullRunTheory]
    [InlineData("row:1 set:older wait:newer lock:a", "lock:a set:newer row:1", 2)]
    [InlineData("lock:a set:older wait:1 row:1", "row:# set:# lock:a", 2)]
    [InlineData("lock:a set:older wait:1 row:1 wait:2 row:2", "row:# set:# lock:a", 3)]
    public async Task The_newer_of_two_steps_runs_again_without_using_an_attempt(
        string older,
        string newer,
        int runs
    )
    {
        await RunStepsAsync(older, newer);

        Assert.Equal((1, runs), (_bank.RunsOf("older"), _bank.RunsOf("newer")));
    }

    // The server finds a cycle that has only rows, and selects the step.
    [FullRunFact]
    [ExpectsLog(LogId.StepRetried)]
    public async Task One_of_two_steps_with_only_rows_succeeds_in_another_attempt()
    {
        await RunStepsAsync(
            "row:1 set:older wait:newer row:2",
            "row:2 set:newer row:1",
            attempts: 3
        );

        Assert.InRange(_bank.RunsOf("older") + _bank.RunsOf("newer"), 3, int.MaxValue);
    }

    private async Task RunStepsAsync(string older, string newer, int attempts = 1)
    {
        await using var host = await StartAsync(attempts);
        var workflows = host.Services.GetRequiredService<IWorkflows>();

        var first = RunAsync(new("older", older));
        await _bank.Signal("older").Task;
        await Task.WhenAll(first, RunAsync(new("newer", newer)));

        async Task RunAsync(Bank.Order order)
        {
            var id = await workflows.StartAsync("bank/flow", order, ct: Ct);
            Assert.Null((await workflows.WaitAsync("bank/flow", id, Ct))!.Error);
        }
    }

    private async Task<PostgresHost> StartAsync(int attempts = 1)
    {
        var (_, database) = await SharedServer.NewDatabaseAsync();
        await SqlDatabase.RunAsync(database, Bank.Tables);
        return await PostgresHost.StartAsync(
            database,
            waverless =>
            {
                _bank.AddTo(waverless.Configure(options => options.AttemptsMax = attempts));
                _bank.AddVariants(waverless);
            }
        );
    }
}
