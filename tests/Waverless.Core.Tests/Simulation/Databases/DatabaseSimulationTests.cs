using Waverless.Simulation.Clusters;

namespace Waverless.Simulation.Databases;

/// <summary>
/// Complete nodes whose data is in a shared database, under random faults and load.
/// </summary>
[ExpectsLog(Faults.Database | Faults.Peers | Faults.Store, LogId.NotAdmitted, LogId.FollowFailed)]
[ExpectsLog(LogId.CommitsLost, LogId.DrainTimedOut, LogId.DeploymentFailed, LogId.EventFailed)]
[ExpectsLog(LogId.DeploymentRestored)]
public sealed class DatabaseSimulationTests(ITestOutputHelper output)
{
    private const int DefectSeedsMax = 200;

    [FullRunFact]
    public void Stored_items_match_the_client_responses_under_random_faults()
    {
        var (items, added) = (0, 0);
        var count = SimSeeds.Run(
            quick: 4,
            full: 32,
            seed =>
            {
                var simulation = Run(seed, SimDatabaseDefect.None);
                Interlocked.Add(ref items, simulation.Items);
                Interlocked.Add(ref added, simulation.Added);
            }
        );
        output.WriteLine($"{count} seeds: {items} items asked for, {added} added");
        Assert.True(added > items / 2, $"{added} of {items} were added");
    }

    [DeepRunFact]
    public void A_request_waits_until_a_new_owner_has_learned_of_its_partition() =>
        Assert.NotEqual(0, Run(392086693, SimDatabaseDefect.None).Added);

    [DeepRunFact]
    public void A_former_owner_that_follows_a_partition_drops_its_events() =>
        Assert.NotEqual(0, Run(28, SimDatabaseDefect.None).Added);

    [DeepRunFact]
    public void Functions_that_continue_before_their_commits_are_stored_leave_no_gaps()
    {
        var begun = 0;
        var count = SimSeeds.Run(
            quick: 4,
            full: 20,
            seed =>
            {
                var simulation = new ChainSimulation(
                    seed,
                    loop => Database(loop, seed, SimDatabaseDefect.None, startsEarly: true)
                );
                Run(simulation.Run, simulation.Plan);
                Interlocked.Add(ref begun, simulation.Begun);
            }
        );
        output.WriteLine($"{count} seeds: {begun} chains");
        Assert.True(begun > count, $"only {begun} chains were begun");
    }

    [DeepRunTheory]
    [InlineData(SimDatabaseDefect.NoEpochCheck, 66)]
    [InlineData(SimDatabaseDefect.NoRevisionCheck, 9)]
    [InlineData(SimDatabaseDefect.NoGapCheck, 1)]
    public void The_simulation_detects_an_injected_database_defect(
        SimDatabaseDefect defect,
        int likely
    )
    {
        // The revision matters if an owner appends to a standby before it has noticed the promotion.
        var outage =
            defect == SimDatabaseDefect.NoRevisionCheck
                ? new SimOutage(
                    TimeSpan.FromSeconds(2),
                    TimeSpan.Zero,
                    Lag: TimeSpan.FromSeconds(1)
                )
                : null;

        // Starts with the seed that found the defect when this test was written. The others run
        // only if a change of the code has changed what this seed does.
        foreach (var seed in Enumerable.Range(1, DefectSeedsMax).Prepend(likely))
        {
            try
            {
                Run(seed, defect, outage);
            }
            catch (InvalidOperationException found)
            {
                output.WriteLine($"{defect} was found by seed {seed}: {found.Message}");

                // The failure must not have another cause.
                Assert.NotEqual(0, Run(seed, SimDatabaseDefect.None, outage).Items);
                return;
            }
        }

        Assert.Fail($"{DefectSeedsMax} seeds did not find {defect}");
    }

    /// <summary>
    /// Returns the failure of the server in a simulation: with a quarter of the seeds the server
    /// comes back, and with another quarter a standby takes over that lacks the last commits.
    /// </summary>
    private static SimOutage? OutageOf(int seed)
    {
        var (after, lasts) = (
            TimeSpan.FromSeconds(2 + (seed % 15)),
            TimeSpan.FromSeconds(seed % 13)
        );
        return (seed % 4) switch
        {
            0 => new SimOutage(after, lasts, Lag: null),
            1 => new SimOutage(after, lasts, Lag: TimeSpan.FromMilliseconds(seed % 9 * 50)),
            _ => null,
        };
    }

    private static SimDatabase Database(
        SimLoop loop,
        int seed,
        SimDatabaseDefect defect,
        bool startsEarly,
        SimOutage? outage = null
    ) =>
        new(loop)
        {
            Defect = defect,
            LostResponses = 0.01,
            LateOperations = 0.05,
            BrokenConnections = 0.01,
            Outage = outage ?? OutageOf(seed),
            StartsEarly = startsEarly,
            HasLargeShards = seed % 5 != 4,
            HasFollowers = seed % 5 < 3,
        };

    private static LedgerSimulation Run(
        int seed,
        SimDatabaseDefect defect,
        SimOutage? outage = null
    )
    {
        var simulation = new LedgerSimulation(
            seed,
            loop => Database(loop, seed, defect, startsEarly: seed % 3 != 0, outage)
        );
        Run(simulation.Run, simulation.Plan);
        return simulation;
    }

    private static void Run(Action simulate, FaultPlan plan)
    {
        try
        {
            simulate();
        }
        catch (Exception failure)
        {
            throw new InvalidOperationException(
                $"{failure.Message}{Environment.NewLine}{plan}",
                failure
            );
        }
    }
}
