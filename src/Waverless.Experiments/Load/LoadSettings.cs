namespace Waverless.Experiments.Load;

/// <summary>Settings of a load test.</summary>
internal sealed record LoadSettings
{
    /// <summary>
    /// Fixed number of calls per second. If null, each caller sends its next call as soon as its
    /// previous call has returned.
    /// </summary>
    public double? PerSecond { get; init; }

    /// <summary>Number of callers. Used only if <see cref="PerSecond"/> is null.</summary>
    public int Callers { get; init; } = 16;

    /// <summary>
    /// Action that a caller runs before each call. It is not included in the latency. Null if there
    /// is none.
    /// </summary>
    public Func<Task>? BeforeCall { get; init; }

    /// <summary>Duration of the load before the measurement begins.</summary>
    public TimeSpan WarmUp { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>Duration of the measurement.</summary>
    public TimeSpan Duration { get; init; } = TimeSpan.FromSeconds(10);
}
