using Waverless.Apps;
using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Events;

/// <summary>An event that ends the process becomes a dead letter, and no other event does.</summary>
public sealed class CulpritTests
{
    private readonly Sim _sim = new();
    private readonly List<string> _done = [];
    private SimNode _node = null!;
    private int _deaths;

    [FullRunTheory]
    [InlineData(1, 0, 4)]
    [InlineData(3, 0, 8)]
    [InlineData(1, 60, 6)]
    [ExpectsLog(LogId.DeadLetter)]
    public void Events_that_end_the_process_become_dead_letters_beside_slow_work(
        int culprits,
        int secondsToExit,
        int deathsMax
    )
    {
        Declare(f => f.Timeout(TimeSpan.FromHours(1)));
        _sim.Run(async () =>
        {
            await BootAsync();
            await SendAsync("wait 200", "wait 3");
            await SendAsync([.. Enumerable.Repeat($"exit {secondsToExit}", culprits)]);
            await SuperviseAsync();

            var dead = await _node.DeadAsync("app", "work");
            Assert.Equal(culprits, dead.Count);
            Assert.All(dead, letter => Assert.StartsWith("exit", TextOf(letter)));
            Assert.All(dead, letter => Assert.StartsWith("Crashed: ", letter.LastError));
            Assert.Equal(["wait 200", "wait 3"], _done.Distinct().Order());
            Assert.InRange(_deaths, 4, deathsMax + culprits);
        });
    }

    [FullRunTheory]
    [InlineData(2)]
    [InlineData(100)]
    [ExpectsLog(LogId.DeadLetter)]
    public void A_culprit_among_many_suspects_costs_few_deaths_and_turns(int seconds)
    {
        Declare(f => f.Timeout(TimeSpan.FromHours(1)));
        _sim.Run(async () =>
        {
            await BootAsync();
            var started = _sim.Time.GetUtcNow();
            await SendAsync([.. Enumerable.Repeat($"wait {seconds}", 200), "exit 1"]);
            await SuperviseAsync();

            Assert.Equal("exit 1", TextOf(Assert.Single(await _node.DeadAsync("app", "work"))));
            Assert.Equal(200, _done.Count);
            Assert.InRange(_deaths, 5, 6);

            // Each group has a turn, and only the culprit's group then runs one by one.
            var turns =
                Isolation.TurnsPerRank * Math.Min(seconds, Suspicion.FirstTurn.TotalSeconds);
            var group = ((200 / Isolation.TurnsPerRank) + 1) * seconds;
            Assert.InRange((_sim.Time.GetUtcNow() - started).TotalSeconds, 0, (2 * turns) + group);
        });
    }

    [Fact]
    [ExpectsLog(LogId.DeadLetter)]
    public void One_event_of_a_batch_becomes_the_dead_letter()
    {
        _sim.App("app")
            .Function(
                "work",
                f => f.OnMessage().Batch(10, TimeSpan.FromSeconds(1)),
                async call =>
                {
                    foreach (var one in call.Invocation.Batch!.Events)
                    {
                        await WorkAsync(System.Text.Encoding.UTF8.GetString(one.Payload.Span));
                    }
                }
            );
        _sim.Run(async () =>
        {
            await BootAsync();
            await SendAsync("wait 0", "exit 0", "wait 1");
            await SuperviseAsync();

            Assert.Equal("exit 0", TextOf(Assert.Single(await _node.DeadAsync("app", "work"))));
            Assert.Equal(["wait 0", "wait 1"], _done.Distinct().Order());
        });
    }

    [Fact]
    [ExpectsLog(LogId.EventParked)]
    public void A_culprit_with_an_ordering_key_is_parked_if_its_function_says_so()
    {
        Declare(f => f.OnPoison(PoisonPolicy.Park));
        _sim.Run(async () =>
        {
            await BootAsync();
            var batch = new KvBatch()
                .Enqueue("work", "exit 0"u8.ToArray(), new MessageOptions { OrderingKey = "k" })
                .Enqueue("work", "wait 0"u8.ToArray(), new MessageOptions { OrderingKey = "k" });
            await _node.Store("app").CommitAsync(batch);
            await SuperviseAsync(() => _node.Node.Events.Parked.Count == 1);
            await _sim.DelayAsync(60_000);

            Assert.Empty(_done);
            Assert.False(_node.IsDead);
        });
    }

    [Theory]
    [InlineData(3, 5)]
    [InlineData(4, 15)]
    public void Kills_blame_no_event(int kills, int secondsBetween)
    {
        Declare(f => f.Timeout(TimeSpan.FromHours(1)));
        _sim.Run(async () =>
        {
            await BootAsync();
            await SendAsync("wait 100", "wait 101");
            for (var kill = 0; kill < kills; kill++)
            {
                await _sim.DelayAsync(secondsBetween * 1_000);
                _node.Crash();
                await BootAsync();
            }

            await _node.DrainedAsync("app");
            Assert.Equal(["wait 100", "wait 101"], _done.Order());
        });
    }

    [Fact]
    public void A_suspect_that_waits_for_another_event_lets_it_run()
    {
        Declare(f => f.Timeout(TimeSpan.FromHours(1)));
        _sim.Run(async () =>
        {
            await BootAsync();
            await SendAsync("follow 0");
            await KillAsync(times: 2);
            await _sim.DelayAsync(2_000);
            await SendAsync("wait 0");
            await _sim.DelayAsync(2_000);
            Assert.Empty(_done);

            await _node.DrainedAsync("app");
            Assert.Equal(["wait 0", "follow 0"], _done);
        });
    }

    private async Task KillAsync(int times)
    {
        for (var kill = 0; kill < times; kill++)
        {
            await _sim.DelayAsync(100);
            _node.Crash();
            await BootAsync();
        }
    }

    private static string TextOf(EventRecord record) =>
        System.Text.Encoding.UTF8.GetString(record.Payload.Span);

    private void Declare(Action<Runtime.Managed.FunctionBuilder> declare) =>
        _sim.App("app").Function("work", f => declare(f.OnMessage()), call => WorkAsync(call.Text));

    private async Task WorkAsync(string order)
    {
        var words = order.Split(' ');
        await _sim.DelayAsync(int.Parse(words[1]) * 1_000);
        if (words[0] == "exit")
        {
            _deaths++;
            _node.Crash();
            await new TaskCompletionSource().Task;
        }

        await _sim.UntilAsync(() => words[0] != "follow" || _done.Count > 0);
        _done.Add(order);
    }

    private async Task BootAsync()
    {
        _node = _sim.Build();
        await _node.StartAsync();
    }

    private async Task SendAsync(params string[] orders)
    {
        var batch = new KvBatch();
        foreach (var order in orders)
        {
            batch.Enqueue("work", System.Text.Encoding.UTF8.GetBytes(order));
        }

        Assert.True((await _node.Store("app").CommitAsync(batch)).IsCommitted);
    }

    /// <summary>Restarts the node whenever it has died, until it has no events.</summary>
    private async Task SuperviseAsync(Func<bool>? isDone = null)
    {
        isDone ??= () => _node.Node.Backlog.Of("app") == 0;
        while (_node.IsDead || !isDone())
        {
            Assert.InRange(_deaths, 0, 20);
            await (_node.IsDead ? BootAsync() : _sim.DelayAsync(100));
        }
    }
}
