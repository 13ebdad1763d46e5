namespace Waverless.Testing;

/// <summary>A run of <see cref="TestFaults.RepeatAsync"/> failed.</summary>
public sealed class FaultTestException : Exception
{
    internal FaultTestException(int seed, Exception failure)
        : base(
            $"The test failed with seed {seed}. To repeat only this run, set the environment "
                + $"variable {TestFaults.SeedVariable}={seed}. {failure.Message}",
            failure
        ) => Seed = seed;

    /// <summary>Seed of the run that failed.</summary>
    public int Seed { get; }
}
