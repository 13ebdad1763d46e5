using Waverless.Invocations;
using Waverless.Simulation;

namespace Waverless.Locks;

/// <summary>Functions and steps make progress with any mix of waits.</summary>
public sealed class WaitGraphTests
{
    [FullRunFact]
    [ExpectsLog(LogId.WorkflowFailed, LogId.StepRetried)]
    public void A_thousand_random_plans_commit_or_name_their_deadlock()
    {
        var (claims, rights) = (0, 0);
        SimSeeds.Run(
            quick: 10,
            full: 100,
            seed =>
            {
                var used = RunRandomPlans(seed, count: 100).HasUsed;
                Interlocked.Add(ref claims, used.Claims ? 1 : 0);
                Interlocked.Add(ref rights, used.CommitRight ? 1 : 0);
            }
        );
        Assert.True(claims > 0 && rights > 0);
    }

    [Theory]
    [ExpectsLog(LogId.StepRetried)]
    [InlineData("lock:a sleep:3000", "lock:a sleep:3000", 2)]
    [InlineData("lock:a sleep:3000", "sleep:50 run:lock:a", 2)]
    [InlineData("lock:a sleep:50 lock:b", "lock:b sleep:50 lock:a", 3)]
    [InlineData("lock:a sleep:50 run:lock:b", "lock:b sleep:50 run:lock:a", 3)]
    [InlineData("lock:a sleep:50 row:1", "row:1 sleep:50 lock:a", 3)]
    public void One_of_two_parallel_steps_runs_again_only_in_a_cycle(
        string one,
        string other,
        int runs
    )
    {
        var sim = new Sim();
        var plans = new WaitPlans(sim);

        plans.Tell(async () => Assert.Null(await plans.FlowAsync($"1 {one}", $"2 {other}")));

        Assert.Equal(runs, plans.Runs["1"] + plans.Runs["2"]);
        Assert.InRange(sim.Time.Elapsed.TotalSeconds, 0, 8);
    }

    [Fact]
    public void A_workflow_releases_the_commit_right_when_its_step_calls()
    {
        var plans = new WaitPlans(new Sim());

        plans.Tell(async () => Assert.Null(await plans.FlowAsync("1 conflicts:5 run:key:b")));

        Assert.Equal((6, true), (plans.Runs["1"], plans.HasUsed.CommitRight));
        Assert.False(plans.HasBlockedCallee);
    }

    [Fact]
    public void The_search_across_nodes_finds_the_same_cycle_as_released_nodes()
    {
        var random = new Random(TestSeed.Value);
        for (var round = 0; round < 500; round++)
        {
            var waits = Enumerable
                .Range(0, 8)
                .Select(i => new LockWait(1, (ulong)i, "k", Some(), Some()))
                .ToList();
            var found = LockWait.FindCycle(waits);

            for (var pass = waits.Count; pass > 0; pass--)
            {
                waits = waits.FindAll(wait => NextOf(wait) is not null);
            }

            List<LockWait> path = [];
            var next = waits.FirstOrDefault();
            for (; next is not null && !path.Contains(next); next = NextOf(next))
            {
                path.Add(next);
            }

            Assert.Equal(next is null ? null : path[path.IndexOf(next)..], found);

            LockWait? NextOf(LockWait wait) =>
                waits.Find(other => other.Chain.Any(wait.Blockers.Contains));
        }

        InvocationRef[] Some() =>
            [
                .. Enumerable
                    .Range(0, random.Next(1, 3))
                    .Select(_ => new InvocationRef(1, (ulong)random.Next(16), "f")),
            ];
    }

    private static WaitPlans RunRandomPlans(int seed, int count)
    {
        var sim = new Sim(seed);
        sim.Settings = new() { AttemptsMax = 1 };
        var (plans, random, started) = (new WaitPlans(sim), new Random(seed), 0);

        // With one lock and no calls, another run resolves every cycle.
        var mayDeadlock = seed % 2 == 0;
        string[] callees = ["run", "gated", "limited"];
        plans.Tell(() => Task.WhenAll(Enumerable.Range(0, 6).Select(_ => WorkAsync()).ToArray()));
        return plans;

        async Task WorkAsync()
        {
            while (started < count)
            {
                var (steps, began) = (Math.Max(0, random.Next(-3, 3)), sim.Time.Elapsed);

                // A step whose callee changes a key that the step has read can never commit.
                var own = Enumerable
                    .Range(0, Math.Max(1, steps))
                    .Select(_ =>
                        $"{started++} {PlanOf(5, "abc", !mayDeadlock ? null : steps > 0 ? "d" : "abc")}"
                    )
                    .ToArray();
                var error = await (steps > 0 ? plans.FlowAsync(own) : plans.CallAsync(own[0]));

                var took = sim.Time.Elapsed - began;
                var story = $"{string.Join(" | ", own)} after {took}: {error}";
                Assert.True(took < TimeSpan.FromSeconds(25), story);
                Assert.True(error is null || (mayDeadlock && error.Contains("Deadlock: ")), story);
                var committed = await Task.WhenAll(
                    own.Select(plan => plans.ReadAsync(plan.Split(' ')[0])).ToArray()
                );
                Assert.Equal(error is null, own.SequenceEqual(committed));
            }
        }

        string PlanOf(int lengthMax, string keys, string? calleeKeys) =>
            string.Join(
                ' ',
                Enumerable
                    .Range(0, random.Next(1, lengthMax + 1))
                    .Select(_ =>
                        random.Next(calleeKeys is null ? 8 : 9) switch
                        {
                            < 3 => $"row:{random.Next(4)}",
                            < 6 => $"key:{keys[random.Next(keys.Length)]}",
                            6 => "lock:a",
                            7 => mayDeadlock ? "lock:b" : "lock:a",
                            _ =>
                                $"{callees[random.Next(3)]}:{PlanOf(2, calleeKeys!, null).Replace(' ', '+')}",
                        }
                    )
            );
    }
}
