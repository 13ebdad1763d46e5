using System.Collections.Concurrent;
using System.Runtime.CompilerServices;

namespace Waverless.Simulation;

/// <summary>
/// Runs a simulation with many seeds. By default, only a few seeds run, so that the tests are fast.
/// A <see cref="DeepRun"/> runs more. WAVERLESS_CHECK_SEED and WAVERLESS_SIM_SEEDS select other
/// seeds, or repeat a single one.
/// </summary>
internal static class SimSeeds
{
    /// <summary>
    /// Runs each seed. Seeds run in parallel, because simulations share no state.
    /// </summary>
    /// <param name="quick">Number of seeds by default.</param>
    /// <param name="full">Number of seeds of a full run.</param>
    /// <param name="run">Runs one seed. An exception is a failure of that seed.</param>
    /// <param name="test">Name of the test, for the command that repeats a failing seed.</param>
    /// <returns>Number of seeds that ran.</returns>
    public static int Run(int quick, int full, Action<int> run, [CallerMemberName] string test = "")
    {
        var seeds = TestSeed.Range(DeepRun.Choose(quick, full));
        // Seeds take very different times, so each worker takes one seed at a time.
        Parallel.ForEach(
            Partitioner.Create(seeds, EnumerablePartitionerOptions.NoBuffering),
            new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount },
            seed =>
            {
                try
                {
                    run(seed);
                }
                catch (Exception failure)
                {
                    throw new InvalidOperationException(
                        $"""
                        Seed {seed} failed: {failure.Message}
                        To repeat it: WAVERLESS_TEST_FULL={FullRun.Level} \
                          {TestSeed.Variable}={seed} {TestSeed.CountVariable}=1 dotnet test \
                          --project tests/Waverless.Core.Tests -- --filter-method '*{test}'
                        """,
                        failure
                    );
                }
            }
        );
        return seeds.Length;
    }
}
