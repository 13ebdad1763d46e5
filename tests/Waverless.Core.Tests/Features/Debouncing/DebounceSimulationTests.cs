using System.Globalization;
using System.Text;
using Waverless.Apps;
using Waverless.Kv;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Simulation.Databases;

namespace Waverless.Events;

/// <summary>Random debounced messages, compared with a model and under faults.</summary>
public sealed class DebounceSimulationTests
{
    private const int Keys = 4;

    [Fact]
    public void Runs_have_the_payloads_and_times_of_the_model_despite_restarts() =>
        SimSeeds.Run(
            quick: 5,
            full: 30,
            seed =>
            {
                var (sim, runs) = (new Sim(seed), new List<(string Text, int Second)>());
                sim.App("app")
                    .Function(
                        "work",
                        f => f.OnMessage(),
                        call =>
                        {
                            runs.Add((call.Text, (int)Math.Round(sim.Time.Elapsed.TotalSeconds)));
                            return Task.CompletedTask;
                        }
                    );
                sim.Run(async () =>
                {
                    var node = await sim.BootAsync();
                    var model = new List<(int Key, string Text, int Due, int Deadline)>();

                    // Messages are sent at even seconds and are due at odd ones, so the model has no ties.
                    for (var now = 2; now < 120; now += 2)
                    {
                        await sim.Loop.DelayAsync(TimeSpan.FromSeconds(now) - sim.Time.Elapsed);
                        var batch = new KvBatch();
                        for (var i = sim.Random.Next(3); i >= 0; i--)
                        {
                            var (key, quiet) = (
                                sim.Random.Next(Keys),
                                1 + (2 * sim.Random.Next(4))
                            );
                            var longest = quiet + (2 * sim.Random.Next(5));
                            var deadline = now + longest;
                            if (
                                model.FindIndex(run => run.Key == key && run.Due > now)
                                is >= 0
                                    and var at
                            )
                            {
                                deadline = Math.Min(deadline, model[at].Deadline);
                                model.RemoveAt(at);
                            }

                            model.Add(
                                (key, $"{now}.{i}", Math.Min(now + quiet, deadline), deadline)
                            );
                            batch.Enqueue(
                                "work",
                                Bytes($"{now}.{i}"),
                                Options(key, quiet, longest)
                            );
                        }

                        Assert.True((await node.Store("app").CommitAsync(batch)).IsCommitted);
                        if (sim.Random.Next(8) == 0)
                        {
                            node.Crash();
                            node = await sim.BootAsync();
                        }
                    }

                    await sim.DelayAsync(20_000);
                    Assert.Equal(model.Select(run => (run.Text, run.Due)).Order(), runs.Order());
                });
            }
        );

    [FullRunFact]
    [ExpectsLog(Faults.Functions | Faults.Store)]
    public void No_update_is_lost_repeated_or_reordered_when_commits_fail_and_the_node_crashes() =>
        SimSeeds.Run(
            quick: 10,
            full: 60,
            seed =>
            {
                var sim = new Sim(seed);
                if (seed % 2 == 0)
                {
                    sim.Settings = new()
                    {
                        Events = new() { LaneMemoryMax = 4, LaneBytesMax = 4_096 },
                    };
                }

                AddApps(sim.App, sim.Loop);
                sim.Run(async () =>
                {
                    var (node, isFaulty) = (await sim.BootAsync(), true);
                    bool OneIn(int count) => isFaulty && sim.Random.Next(count) == 0;
                    for (var number = 1; number <= 150; number++)
                    {
                        var engine = node.Engine;
                        engine.CrashBefore = engine.CrashAfter = (_, _) => OneIn(100);
                        engine.Fault = (_, _) =>
                            OneIn(40)
                                ? CommitResult.Rejected(CommitRejection.Unavailable, "simulated")
                                : null;
                        engine.Answer = (_, commit, result) =>
                            commit.SystemCount > 0 && OneIn(20)
                                ? new(CommitStatus.Unknown, default)
                                : result;
                        var (app, batch) = NextBatch(sim.Random, number);
                        var sending = node.Store(app).CommitAsync(batch).AsTask();
                        await sim.UntilAsync(() => sending.IsCompleted || node.IsDead);
                        await sim.DelayAsync(sim.Random.Next(1, 100));
                        isFaulty = number < 150;
                        node = node.IsDead ? await sim.BootAsync() : node;
                    }

                    await sim.DelayAsync(1_000);
                    node = node.IsDead ? await sim.BootAsync() : node;
                    await sim.DelayAsync(120_000);
                    await CheckAsync(node.Node);
                    Assert.Equal(0, await node.StoredEventsAsync("app"));
                });
            }
        );

    [FullRunFact]
    [ExpectsLog(Faults.Functions | Faults.Database | Faults.Peers | Faults.Store)]
    public void No_update_is_lost_repeated_or_reordered_when_owners_leave_and_crash() =>
        SimSeeds.Run(
            quick: 1,
            full: 4,
            seed =>
            {
                var sim = new ClusterSim(
                    seed,
                    3,
                    loop => new SimDatabase(loop) { LostResponses = 0.005 }
                );
                AddApps(sim.App, sim.Loop);
                sim.Run(async () =>
                {
                    var random = sim.Loop.Random;
                    sim.Database!.BeginFaults();
                    for (var number = 1; number <= 120; number++)
                    {
                        var (node, (app, batch)) = (
                            sim.Nodes[(uint)random.Next(1, 4)],
                            NextBatch(random, number)
                        );

                        // A late commit must not put an older number behind a newer one.
                        batch.IdempotencyKey = $"{number}";
                        while (!await node.On(() => TryCommitAsync(node.Store(app), batch)))
                        {
                            await sim.Loop.DelayAsync(0.5);
                        }

                        await sim.Loop.DelayAsync(random.NextDouble() / 10);
                        if (number % 40 == 0)
                        {
                            var owner = sim.OwnerOf("app");
                            if (random.Next(2) == 0)
                            {
                                await sim.LeaveAsync(owner);
                            }
                            else
                            {
                                sim.Crash(owner);
                            }

                            await sim.Loop.DelayAsync(random.Next(1, 15));
                            await sim.BootAsync(owner);
                        }
                    }

                    sim.Database.EndFaults();
                    await sim.Loop.DelayAsync(45);
                    await sim.Nodes[1].Scheduler.Start(() => CheckAsync(sim.Nodes[1].Node));
                });
            }
        );

    private static async Task<bool> TryCommitAsync(IKvStore store, KvBatch batch)
    {
        try
        {
            return (await store.CommitAsync(batch)).IsCommitted;
        }
        catch (StorageException)
        {
            return false;
        }
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static MessageOptions Options(int key, double quiet, double longest) =>
        new()
        {
            Debounce = new($"{key}", TimeSpan.FromSeconds(quiet), TimeSpan.FromSeconds(longest)),
        };

    // Half of the keys go through an outbox.
    private static string SenderOf(int key) => key % 2 == 0 ? "app" : "sender";

    private static (string App, KvBatch Batch) NextBatch(Random random, int number)
    {
        var key = random.Next(Keys);
        var options = Options(key, random.Next(3) / 10.0, 0.5) with
        {
            FairnessKey = $"t{key / 2}",
            Priority = random.Next(3) == 0 ? MessagePriority.High : MessagePriority.Low,
        };
        return (
            SenderOf(key),
            new KvBatch()
                .Set($"sent_{key}", Bytes($"{number}"))
                .Enqueue("app/work", Bytes($"{key} {number}"), options)
        );
    }

    private static void AddApps(Func<string, TestApp> add, SimLoop loop)
    {
        add("sender").Function("idle", f => f.Rpc(), _ => Task.CompletedTask);
        add("app")
            .Function(
                "work",
                f => f.OnMessage().Commit(CommitMode.Atomic).Reads("ran_{}").Writes("ran_{}"),
                async call =>
                {
                    await loop.DelayAsync(loop.Random.NextDouble());
                    if (call.Invocation.Attempt == 1 && loop.Random.Next(10) == 0)
                    {
                        throw new InvalidOperationException("This attempt is meant to fail.");
                    }

                    var key = $"ran_{call.Text[0]}";
                    await call.SetAsync(key, await call.GetAsync(key) + call.Text[1..]);
                }
            );
    }

    private static async Task CheckAsync(Nodes.Node node)
    {
        for (var key = 0; key < Keys; key++)
        {
            var ran = (await node.Store("app").GetTextAsync($"ran_{key}"))!.Trim().Split(' ');
            Assert.Equal(
                ran.Distinct().OrderBy(text => int.Parse(text, CultureInfo.InvariantCulture)),
                ran
            );
            Assert.Equal(await node.Store(SenderOf(key)).GetTextAsync($"sent_{key}"), ran[^1]);
        }

        var left = await node.Engine.ScanAsync(
            new("app", 0),
            KvRange.Prefix("debounce/"),
            ReadOptions.System,
            default
        );
        Assert.Empty(left.Entries);
    }
}
