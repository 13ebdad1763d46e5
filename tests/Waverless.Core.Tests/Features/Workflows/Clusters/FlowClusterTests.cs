using System.Runtime.CompilerServices;
using Waverless.Apps;
using Waverless.Simulation;
using Waverless.Simulation.Databases;

namespace Waverless.Workflows.Clusters;

/// <summary>
/// Random workflows have the same results and effects on a cluster with faults as on a single node without
/// faults.
/// </summary>
[ExpectsLog(Faults.Functions, LogId.StepsRefused, LogId.EventsUnread, LogId.EventLate)]
public sealed class FlowClusterTests(ITestOutputHelper output)
{
    private const int DefectSeedsMax = 100;

    [FullRunFact]
    [ExpectsLog(Faults.Clock | Faults.Peers | Faults.Store)]
    public void Moves_crashes_and_wrong_clocks_change_neither_results_nor_effects() =>
        Compare(quick: 1, full: 12, hasDatabase: false);

    [DeepRunFact]
    [ExpectsLog(Faults.Clock | Faults.Database | Faults.Peers | Faults.Store, LogId.NotAdmitted)]
    public void Failovers_with_a_database_change_neither_results_nor_effects() =>
        Compare(quick: 1, full: 12, hasDatabase: true);

    /// <summary>With this seed, a node hangs while it releases shards, and then keeps them.</summary>
    [DeepRunFact]
    [ExpectsLog(Faults.Clock | Faults.Database | Faults.Peers | Faults.Store)]
    public void Events_resume_after_the_release_of_their_shard_has_failed() =>
        Assert.Null(Difference(34, Disturbed(34, hasDatabase: true).Run()));

    /// <summary>With this seed, an invocation ends after its turn has taken a waiting message.</summary>
    [DeepRunFact]
    [ExpectsLog(Faults.Clock | Faults.Database | Faults.Peers | Faults.Store, LogId.NotAdmitted)]
    public void A_turn_that_outlives_its_invocation_logs_no_exception() =>
        Assert.Null(Difference(967428690, Disturbed(967428690, hasDatabase: true).Run()));

    /// <summary>With this seed, a node replies to a workflow before it has read that app's layout.</summary>
    [DeepRunFact]
    [ExpectsLog(Faults.Clock | Faults.Peers | Faults.Store)]
    public void A_reply_from_a_starting_node_reaches_its_workflow() =>
        Assert.Null(Difference(4, Disturbed(4, hasDatabase: false).Run()));

    [DeepRunFact]
    public void Without_faults_each_step_runs_once_and_each_effect_happens_once()
    {
        var simulation = new FlowClusterSimulation(seed: 1, hasFaults: false);
        var lines = simulation.Run();

        Assert.Equal(0, simulation.Outside.Repeated);
        Assert.All(Matching(lines, "/count_"), line => Assert.EndsWith("=1", line));
        Assert.All(
            Matching(lines, "/undone_"),
            line =>
            {
                // The compensations have run in reverse order, down to the first step.
                var places = line.Split("= ")[1].Split(' ').Select(int.Parse).ToList();
                Assert.Equal(
                    Enumerable.Range(places[0] / 100 * 100, places.Count).Reverse(),
                    places
                );
            }
        );
        Assert.DoesNotContain(lines, line => line.Contains("False") || line.Contains("/refused_"));
        Assert.All(
            ["Succeeded", "Failed", "Cancelled", "child(", "kids/", "other/", "event go", "_100="],
            expected => Matching(lines, expected)
        );
    }

    [DeepRunFact]
    [ExpectsLog(Faults.Clock | Faults.Peers | Faults.Store)]
    public void The_same_seed_produces_the_same_trace()
    {
        var (first, second) = (Disturbed(3, hasDatabase: false), Disturbed(3, hasDatabase: false));
        first.Run();
        second.Run();

        Assert.Equal(
            (first.Trace.Count, first.Trace.Hash),
            (second.Trace.Count, second.Trace.Hash)
        );
    }

    [DeepRunFact]
    [ExpectsLog(Faults.Clock | Faults.Peers | Faults.Store)]
    public void The_simulation_detects_repeated_effects_of_a_non_atomic_callee()
    {
        // Starts with the seed that found the defect when this test was written. The others run
        // only if a change of the code has changed what this seed does.
        foreach (var seed in Enumerable.Range(1, DefectSeedsMax).Prepend(2))
        {
            var lines = Disturbed(seed, hasDatabase: false, CommitMode.Immediate).Run();
            if (Difference(seed, lines, CommitMode.Immediate) is { } difference)
            {
                output.WriteLine($"Seed {seed}:\n{difference}");
                Assert.Contains(Matching(lines, "/count_"), line => !line.EndsWith("=1"));
                return;
            }
        }

        Assert.Fail($"{DefectSeedsMax} seeds did not find a repeated effect");
    }

    private void Compare(int quick, int full, bool hasDatabase, [CallerMemberName] string test = "")
    {
        var (workflows, moved, repeated) = (0, 0, 0);
        var count = SimSeeds.Run(
            quick,
            full,
            seed =>
            {
                var simulation = Disturbed(seed, hasDatabase);
                try
                {
                    var difference = Difference(seed, simulation.Run());
                    Assert.True(difference is null, difference);
                }
                catch (Exception failure)
                {
                    throw new InvalidOperationException(
                        $"{failure.Message}\n{simulation.Plan}",
                        failure
                    );
                }

                var outside = simulation.Outside;
                Interlocked.Add(ref workflows, outside.Workflows.Count);
                Interlocked.Add(ref moved, outside.Nodes.Values.Count(nodes => nodes.Count > 1));
                Interlocked.Add(ref repeated, outside.Repeated);
            },
            test
        );
        output.WriteLine(
            $"{count} seeds: {workflows} workflows, {moved} ran steps on several nodes, "
                + $"{repeated} steps ran again"
        );
        Assert.True(moved > 0, "no workflow has continued on another node");
    }

    private static FlowClusterSimulation Disturbed(
        int seed,
        bool hasDatabase,
        CommitMode counters = CommitMode.Atomic
    ) => new(seed, hasFaults: true, hasDatabase ? loop => Database(loop, seed) : null, counters);

    private static SimDatabase Database(SimLoop loop, int seed) =>
        new(loop)
        {
            LostResponses = 0.01,
            LateOperations = seed % 2 == 0 ? 0.02 : 0,
            BrokenConnections = 0.01,
            Outage =
                seed % 3 == 0
                    ? new SimOutage(
                        TimeSpan.FromSeconds(2 + (seed % 7)),
                        TimeSpan.FromSeconds(seed % 13),
                        Lag: null
                    )
                    : null,
        };

    /// <summary>Describes how lines differ from those of a run without faults. Null if they do not.</summary>
    private static string? Difference(
        int seed,
        List<string> lines,
        CommitMode counters = CommitMode.Atomic
    )
    {
        var expected = new FlowClusterSimulation(seed, hasFaults: false, counters: counters).Run();
        var missing = expected.Except(lines).Take(5).Select(line => $"expected: {line}");
        var wrong = lines.Except(expected).Take(5).Select(line => $"found: {line}");
        return expected.SequenceEqual(lines) ? null : string.Join('\n', missing.Concat(wrong));
    }

    private static List<string> Matching(List<string> lines, string text)
    {
        var found = lines.FindAll(line => line.Contains(text));
        Assert.True(found.Count > 0, $"no line contains '{text}'");
        return found;
    }
}
