using System.ComponentModel.DataAnnotations;

namespace Waverless.Hosting.Api;

internal sealed record SplitRunList(SplitRunInfo[] Runs, string? Next) : IPage;

/// <summary>The processing of one input by a function that splits, and by those that gather.</summary>
/// <param name="InputBytes">0 until the whole input has arrived.</param>
/// <param name="FailedPart">Number of the part or share that has failed, starting at 0.</param>
/// <param name="Outputs">The keys with the results of a run that has succeeded. Lists omit them.</param>
internal sealed record SplitRunInfo(
    string Name,
    [property: AllowedValues("receiving", "running", "ending", "succeeded", "failed", "cancelled")]
        string State,
    SplitStageInfo[] Stages,
    long InputBytes,
    DateTimeOffset StartedAt,
    DateTimeOffset? EndedAt,
    string? Error,
    string? FailedFunction,
    int? FailedPart,
    string[]? Outputs = null
)
{
    public string? Tenant { get; init; }

    /// <summary>Hash of the app's version in which the run began.</summary>
    public string? Version { get; init; }

    /// <summary>Size of the last function's responses. Missing unless the run has succeeded.</summary>
    public long? ResultBytes { get; init; }

    /// <summary>Up to 10 parts or shares whose latest attempt has failed.</summary>
    public SplitFailureInfo[]? Failures { get; init; }
}

/// <summary>A part or share whose latest attempt has failed.</summary>
/// <param name="Part">Number of the part or share, starting at 0.</param>
/// <param name="Source">Name of the input that contains the part.</param>
/// <param name="Offset">Position of the part in its input, in bytes. Missing for a share.</param>
internal sealed record SplitFailureInfo(
    string Function,
    int Part,
    int Attempts,
    string Error,
    string? Source,
    long? Offset
);

/// <summary>The progress of one function in a run.</summary>
/// <param name="Total">Number of parts or shares. Missing while the input is arriving.</param>
internal sealed record SplitStageInfo(string Function, int Done, int? Total);
