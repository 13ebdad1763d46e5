using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Invocations.Idempotency;

/// <summary>An idempotency key lasts for the retention and while its work waits, under any name.</summary>
public sealed class KeyLifetimeTests
{
    private const int RetentionMs = 10_000;

    private static readonly string[] Kinds = ["message", "foreign", "job", "call"];
    private static readonly string[] Names = ["first", "second", "third"];

    private readonly List<string> _runs = [];
    private Sim _sim = null!;
    private SimNode _node = null!;
    private Func<string, Task> _during = _ => Task.CompletedTask;

    public static MatrixTheoryData<string, string, bool> Waits =>
        new(["message", "foreign", "job"], ["delayed", "paused", "retrying", "all"], [false, true]);

    [Theory]
    [MemberData(nameof(Waits))]
    [ExpectsLog(LogId.EventFailed)]
    public void A_key_lasts_while_its_work_waits_and_is_free_afterwards(
        string kind,
        string wait,
        bool restarts
    ) =>
        Run(
            1,
            async () =>
            {
                var (delay, fails) = (
                    wait is "delayed" ? 100
                    : wait is "all" ? 30
                    : 0,
                    wait is "retrying" or "all"
                );
                _during = _ => fails ? throw new IOException("down") : Task.CompletedTask;
                await PauseAsync(wait is "paused" or "all");
                var first = await SendAsync(kind, "first", "k", delay);
                for (var round = 0; round < 4; round++)
                {
                    await _sim.DelayAsync(500);
                    await (
                        restarts
                            ? RestartAsync(version: 1, 2 * RetentionMs)
                            : _sim.DelayAsync(2 * RetentionMs)
                    );
                    await _sim.DelayAsync(fails ? 50 : 0);
                    Assert.Equal(
                        first,
                        await SendAsync(kind, Names[restarts ? round % 2 : 0], "k", delay)
                    );
                    await _sim.DelayAsync(50);
                    await PauseAsync(wait is "paused" || (wait is "all" && round == 0));
                }

                Assert.Empty(_runs);
                fails = false;
                await PauseAsync(false);
                await _sim.DelayAsync(200_000);
                Assert.Equal(["k"], _runs);

                await SendAsync(kind, "first", "k");
                await _sim.DelayAsync(1_000);
                Assert.Equal(["k", "k"], _runs);
            }
        );

    [Theory]
    [InlineData("message")]
    [InlineData("job")]
    public void A_function_schedules_its_next_run_with_its_own_expired_key(string kind) =>
        Run(
            1,
            async () =>
            {
                _during = key => SendAsync(kind, "first", key, delay: 20);
                await _during("k");
                await _sim.DelayAsync(70_000);
                Assert.Equal(["k", "k", "k"], _runs);
            }
        );

    [Fact]
    public void A_cancelled_job_releases_its_expired_key() =>
        Run(
            1,
            async () =>
            {
                var first = await SendAsync("job", "first", "k", delay: 500);
                await _sim.DelayAsync(2 * RetentionMs);
                Assert.True(await _node.Node.Jobs.CancelAsync(first));
                Assert.NotEqual(first, await SendAsync("job", "first", "k"));
            }
        );

    [Fact]
    public void Kept_records_delay_no_other_expiry_and_are_deleted_after_their_work() =>
        Run(
            1,
            async () =>
            {
                for (var key = 0; key < 30; key++)
                {
                    await SendAsync(Kinds[key % 3], "first", $"{key}", delay: key < 20 ? 100 : 0);
                }

                await _sim.DelayAsync(2 * RetentionMs);
                Assert.Equal(new DeferredCounts(0, 20, 20), _node.Engine.DeferredIn(new("app", 0)));
                await _sim.DelayAsync(600_000);
                Assert.Equal(default, _node.Engine.DeferredIn(new("app", 0)));
            }
        );

    [Fact]
    public void Renamed_functions_have_the_same_responses_and_runs_as_unchanged_ones()
    {
        foreach (var seed in TestSeed.Range(DeepRun.Choose(4, 100)))
        {
            Assert.Equal(Play(seed, renames: false), Play(seed, renames: true));
        }
    }

    private List<string> Play(int seed, bool renames)
    {
        var (random, responses) = (new Random(seed), new List<string>());
        Run(
            seed,
            async () =>
            {
                for (var step = 0; step < 60; step++)
                {
                    var version = renames ? step / 20 : 0;
                    if (step % 20 == 0)
                    {
                        await RestartAsync(version, 0);
                    }

                    // A slow store lets both senders read before either commits.
                    _node.Engine.Delay = () => 2;
                    var kind = Kinds[random.Next(Kinds.Length)];
                    var (key, delay) = ($"{kind}{random.Next(2)}", random.Next(2) * 25);
                    var sends = new[] { Send(), Send() };
                    var next = _sim.DelayAsync(1_500);
                    responses.Add(await sends[0]);
                    Assert.Equal(responses[^1], await sends[1]);
                    await next;

                    Task<string> Send() =>
                        SendAsync(kind, Names[random.Next(6) % (version + 1)], key, delay);
                }

                await _sim.DelayAsync(30_000);
            }
        );

        // The ids of jobs are random, so only their repetitions are compared.
        return [.. responses.Select(one => $"{responses.IndexOf(one)}"), .. _runs];
    }

    private void Run(int seed, Func<Task> story)
    {
        _runs.Clear();
        _sim = new Sim(seed)
        {
            Settings = new() { IdempotencyRetention = TimeSpan.FromMilliseconds(RetentionMs) },
        };
        _sim.Run(async () =>
        {
            await BootAsync(0);
            await story();
        });
    }

    private async Task RestartAsync(int version, int downMs)
    {
        _node.Crash();
        await _sim.DelayAsync(downMs);
        await BootAsync(version);
    }

    private async Task BootAsync(int version)
    {
        var pause = TimeSpan.FromSeconds(13);
        _sim.Apps.Clear();
        _sim.App("other").Function("idle", f => f.Post(), _ => Task.CompletedTask);
        _sim.App("app")
            .Function(
                Names[version],
                f => f.Post().OnMessage().Retry(100, pause, pause).FormerNames(Names[..version]),
                async call =>
                {
                    await _during(call.Text);
                    _runs.Add(call.Text);
                }
            );
        _node = await _sim.BootAsync();
    }

    private Task<uint[]> PauseAsync(bool isPaused) =>
        _node.Node.RuleStore.ChangeAsync(
            new("app", null, null),
            rule => rule with { IsPaused = isPaused },
            default
        );

    private async Task<string> SendAsync(string kind, string name, string key, int delay = 0)
    {
        var (function, wait) = ($"app/{name}", TimeSpan.FromSeconds(delay));
        if (kind == "job")
        {
            return await _node.Node.Jobs.EnqueueTextAsync(
                function,
                key,
                new JobOptions { IdempotencyKey = key, Delay = wait }
            );
        }

        if (kind == "call")
        {
            var called = await _node.Node.Invoker.InvokeAsync(
                new InvocationRequest(function, Payload.FromText(key)) { IdempotencyKey = key }
            );
            Assert.True(called.IsCompleted, called.Error);
            return called.Text;
        }

        var sent = await _node
            .Store(kind == "foreign" ? "other" : "app")
            .EnqueueTextAsync(
                function,
                key,
                new MessageOptions { IdempotencyKey = key, Delay = wait }
            );
        Assert.True(sent.IsCommitted, sent.Reason);
        return "";
    }
}
