namespace Waverless.Scheduling.Characters;

/// <summary>The current statistics of a function. Immutable.</summary>
internal sealed record FunctionStatisticsSnapshot
{
    public static FunctionStatisticsSnapshot Empty { get; } = new();

    /// <summary>
    /// Mean values for schedulers. <see cref="FunctionCharacter.IsStateless"/> is not set, because
    /// it comes from the manifest.
    /// </summary>
    public FunctionCharacter Means { get; init; }

    /// <summary>95th percentile of the run time in milliseconds.</summary>
    public float RunMsP95 { get; init; }

    /// <summary>Mean size of the payload in bytes.</summary>
    public float PayloadBytes { get; init; }

    /// <summary>Weighted number of recorded runs. Older runs have less weight.</summary>
    public float Runs { get; init; }
}
