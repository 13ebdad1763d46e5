namespace Waverless.Experiments.Results;

/// <summary>The results of one load test in a result file.</summary>
internal sealed record BenchRun
{
    public const string OpenLoop = "open";
    public const string ClosedLoop = "closed";

    public required string Name { get; init; }

    /// <summary>Labels by which runs are grouped and compared.</summary>
    public required IReadOnlyDictionary<string, string> Labels { get; init; }

    public required DateTimeOffset Time { get; init; }

    public required string Loop { get; init; }

    public required double DurationMs { get; init; }

    /// <summary>
    /// Requested calls per second. Null if the test has no fixed rate (closed loop).
    /// </summary>
    public double? RatePerSecond { get; init; }

    /// <summary>Successful calls per second.</summary>
    public required double AchievedPerSecond { get; init; }

    public required long Requests { get; init; }

    public required long Errors { get; init; }

    public IReadOnlyDictionary<string, long>? Failures { get; init; }

    /// <summary>Latencies of successful calls. Null if there were none.</summary>
    public LatencySummary? Latency { get; init; }

    public IReadOnlyList<HistogramBucket>? Histogram { get; init; }

    public IReadOnlyList<SeriesPoint>? Series { get; init; }

    public RunCost? Cost { get; init; }

    /// <summary>
    /// Cost-performance score: 1 / (cost of 1,000 calls × mean latency in seconds). Null if no call
    /// succeeded or the cost is unknown.
    /// </summary>
    public double? CostPerformance { get; init; }

    /// <summary>Bytes that nodes sent to each other, per call. Null if they were not counted.</summary>
    public long? NetworkBytesPerCall { get; init; }

    /// <summary>Returns the value of a label. Empty if the run does not have it.</summary>
    public string Label(string name) => Labels.GetValueOrDefault(name, "");
}
