using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Transactions;

/// <summary>The locks that a rerun takes in advance do not hinder it on another path.</summary>
public sealed class ClaimedLockTests
{
    private readonly Sim _sim = new();
    private readonly TestApp _app;
    private int _runs;

    public ClaimedLockTests()
    {
        _app = _sim.App("app");

        // Makes the first run of "choose" wait for a lock, and gives it a conflict.
        Add(
            "set",
            async call =>
            {
                await call.LockAsync("k_l");
                await _sim.DelayAsync(50);
                await call.SetAsync("k_a", "1");
            }
        );
    }

    [Fact]
    public void A_callee_gets_the_lock()
    {
        Add("inner", call => call.LockAsync("k_l"));
        Choose(call => call.CallAsync("app/inner"));

        Run("set", "choose");

        Assert.Equal(2, _runs);
    }

    [Fact]
    public void A_wait_for_another_lock_is_no_deadlock_in_any_later_run()
    {
        Add("both", call => LockBothAsync(call, 0));
        Add("again", call => LockBothAsync(call, 100));
        Choose(call => call.LockAsync("k_m"));

        Run("set", "both", "again", "choose");

        Assert.Equal(3, _runs);

        async Task LockBothAsync(ScriptCall call, int delay)
        {
            await (delay > 0 ? _sim.DelayAsync(delay) : Task.CompletedTask);
            await call.LockAsync("k_m");
            await _sim.DelayAsync(200);
            await call.LockAsync("k_l");
            await call.SetAsync(delay > 0 ? "k_c" : "k_a", "2");
        }
    }

    [Fact]
    public void The_lock_does_not_count_towards_the_limit()
    {
        Choose(async call =>
        {
            for (var i = 0; i < 64; i++)
            {
                await call.LockAsync($"k_{i}");
            }
        });

        Run("set", "choose");

        Assert.Equal(2, _runs);
    }

    [Fact]
    public void A_rerun_continues_without_a_lock_that_stays_held()
    {
        var continued = TimeSpan.Zero;
        Add(
            "hold",
            async call =>
            {
                await _sim.DelayAsync(10);
                await call.LockAsync("k_l");
                await _sim.DelayAsync(5_000);
            }
        );
        Choose(_ =>
        {
            continued = _sim.Time.Elapsed;
            return Task.CompletedTask;
        });

        var began = Run("set", "hold", "choose");

        Assert.InRange((continued - began).TotalSeconds, 1, 2);
    }

    private void Choose(Func<ScriptCall, Task> later) =>
        Add(
            "choose",
            async call =>
            {
                _runs++;
                await (await call.GetAsync("k_a") is null ? call.LockAsync("k_l") : later(call));
                await call.SetAsync("k_b", "x");
            }
        );

    private void Add(string name, Func<ScriptCall, Task> script) =>
        _app.Function(name, f => f.Post().Rpc().Reads("k_{}").Writes("k_{}"), script);

    /// <summary>Calls the functions at once, and returns the time of the calls.</summary>
    private TimeSpan Run(params string[] functions)
    {
        var began = TimeSpan.Zero;
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            began = _sim.Time.Elapsed;
            await Task.WhenAll(Array.ConvertAll(functions, CallAsync));
            Assert.Equal("x", await node.Store("app").GetTextAsync("k_b"));

            async Task CallAsync(string function)
            {
                var result = await node.CallAsync($"app/{function}");
                Assert.True(result.IsCompleted, result.Error);
            }
        });
        return began;
    }
}
