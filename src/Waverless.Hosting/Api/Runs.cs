using System.Text.Json.Serialization;

namespace Waverless.Hosting.Api;

/// <summary>Numbers and run times of the invocations in a period.</summary>
internal abstract record RunFigures
{
    /// <summary>JSON order of the members of a derived record that follow the figures.</summary>
    public const int After = 2;

    public long Invocations { get; init; }
    public long Failures { get; init; }
    public long ColdStarts { get; init; }

    /// <summary>Histogram of run times, from which percentiles are computed after merging.</summary>
    [BetweenNodes]
    public byte[]? Times { get; init; }
    public double? P50Ms { get; init; }
    public double? P95Ms { get; init; }
    public double? P99Ms { get; init; }
}

/// <summary>Numbers, run times and rate of the invocations in the last minute.</summary>
internal abstract record MinuteFigures : RunFigures
{
    [JsonPropertyOrder(After - 1)]
    public double RatePerSecond { get; init; }
}

/// <summary>The invocations since the nodes started.</summary>
internal sealed record RunsInfo : RunFigures;

/// <summary>The invocations of the last minute.</summary>
internal sealed record MinuteInfo : MinuteFigures;
