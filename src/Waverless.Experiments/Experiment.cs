namespace Waverless.Experiments;

/// <summary>A workload that is measured in one runtime.</summary>
/// <param name="Workload">Name of the workload in the results.</param>
/// <param name="Load">Kind of load: low, high, or one call at a time.</param>
/// <param name="Target">Path of the function, with a query.</param>
/// <param name="ExpectedText">Text that a correct response contains.</param>
internal sealed record Experiment(string Workload, string Load, string Target, string ExpectedText)
{
    public const string Low = "low";
    public const string High = "high";
    public const string OneByOne = "one by one";

    public HttpMethod Method { get; init; } = HttpMethod.Post;

    /// <summary>Body of the requests. Null if there is none.</summary>
    public byte[]? Body { get; init; }

    /// <summary>
    /// Fixed number of calls per second. If null, each caller sends its next call as soon as its
    /// previous call has returned.
    /// </summary>
    public double? PerSecond { get; init; }

    /// <summary>Number of callers. Used only if <see cref="PerSecond"/> is null.</summary>
    public int Callers { get; init; } = 1;

    /// <summary>Whether each call is a cold start.</summary>
    public bool IsCold { get; init; }

    public string App => Target.Split('/')[0];
}
