using System.Text.Json.Serialization;

namespace Waverless.Splitting;

/// <summary>State of a <see cref="SplitRun"/>. The last three are final.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<SplitRunState>))]
public enum SplitRunState
{
    /// <summary>The input is still arriving. Its first parts can already run.</summary>
    Receiving,

    /// <summary>All parts are stored, and the functions are running.</summary>
    Running,

    /// <summary>The outcome is decided. The run publishes or drops its outputs, and cleans up.</summary>
    Ending,

    /// <summary>Each part and each share has been processed.</summary>
    Succeeded,

    /// <summary>The input was cut, or a part or share has used all of its attempts.</summary>
    Failed,

    /// <summary>The run was cancelled.</summary>
    Cancelled,
}

/// <summary>The progress of one function in a <see cref="SplitRun"/>.</summary>
/// <param name="Function">Name of the function.</param>
/// <param name="Done">Number of parts or shares that the function has processed.</param>
/// <param name="Total">Number of parts or shares. Null while the input is arriving.</param>
public sealed record SplitProgress(string Function, int Done, int? Total);

/// <summary>The processing of one input by a function that splits, and by those that gather.</summary>
/// <remarks>
/// <para>
/// All parts and shares run in the <see cref="Version"/> of the app in which the run began. If one of them
/// finds another version, the run fails. A restart with the same code keeps the version. If a deployment
/// drains the old version, a run whose upload is complete finishes in that version.
/// </para>
/// <para>
/// The part that has failed a run stays a dead letter. Its replay has no effect, so start the run again.
/// </para>
/// </remarks>
public sealed record SplitRun
{
    /// <summary>Name of the run.</summary>
    public required string Name { get; init; }

    /// <summary>State of the run.</summary>
    public required SplitRunState State { get; init; }

    /// <summary>Whether the run has succeeded, failed or was cancelled.</summary>
    [JsonIgnore]
    public bool HasEnded => State > SplitRunState.Ending;

    /// <summary>The functions of the run, in the order in which they run.</summary>
    public required IReadOnlyList<SplitProgress> Stages { get; init; }

    /// <summary>Size of the input in bytes. 0 until all of it has arrived.</summary>
    public long InputBytes { get; init; }

    /// <summary>Time at which the run began.</summary>
    public DateTimeOffset StartedAt { get; init; }

    /// <summary>Time at which the run ended. Null before that.</summary>
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>Why the run has failed. Null if it has not.</summary>
    public string? Error { get; init; }

    /// <summary>Name of the function whose part or share has failed. Null if none has.</summary>
    public string? FailedFunction { get; init; }

    /// <summary>Number of the part or share that has failed, starting at 0. Null if none has.</summary>
    public int? FailedPart { get; init; }

    /// <summary>Up to 10 parts or shares whose latest attempt has failed, also in an active run.</summary>
    public IReadOnlyList<SplitFailure> Failures { get; init; } = [];

    /// <summary>Id of the tenant to which the run belongs. Null if the app has no tenants.</summary>
    public string? Tenant { get; init; }

    /// <summary>Hash of the app's version in which the run began. Null for a run from before 2.0.0.</summary>
    public string? Version { get; init; }

    /// <summary>Size of the last function's responses in bytes. 0 unless the run has succeeded.</summary>
    public long ResultBytes { get; init; }

    /// <summary>
    /// Keys with the responses of the last function, one for each share. Empty unless the run has
    /// succeeded and that function declares an output.
    /// </summary>
    public IReadOnlyList<string> Outputs { get; init; } = [];

    /// <summary>Returns the output of the share that has received the lines with a key.</summary>
    /// <param name="lineKey">The text before the first tab of the lines.</param>
    /// <exception cref="InvalidOperationException"><see cref="Outputs"/> is empty.</exception>
    public string OutputOf(string lineKey) =>
        Outputs.Count > 0
            ? Outputs[Shuffle.ShareOf(Pairs.TextField.BytesOfKey(lineKey), Outputs.Count)]
            : throw new InvalidOperationException(
                $"The run '{Name}' has no outputs. Its state is {State}."
            );
}
