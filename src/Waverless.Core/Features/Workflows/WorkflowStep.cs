using Waverless.Invocations;

namespace Waverless.Workflows;

/// <summary>A step or event in the history of a workflow. Immutable.</summary>
public sealed record WorkflowStep
{
    /// <summary>
    /// Number of the step, for <see cref="IWorkflows.RetryAsync"/>. 0 for events, for the start, and for
    /// steps that a cancellation has refused.
    /// </summary>
    public required long Number { get; init; }

    /// <summary>
    /// Kind of the step: <c>start</c>, <c>step</c>, <c>call</c>, <c>sleep</c>, <c>wait</c>, <c>event</c>,
    /// <c>write</c>, <c>change</c>, <c>version</c> or <c>cancel</c>.
    /// </summary>
    public required string Kind { get; init; }

    /// <summary>Name of the step or event, or address of the called function. Can be empty.</summary>
    public string Name { get; init; } = "";

    /// <summary>Id of the child workflow. Null if the step did not start a child workflow.</summary>
    public string? Child { get; init; }

    /// <summary>Time at which the step began or the event arrived.</summary>
    public DateTimeOffset StartedAt { get; init; }

    /// <summary>Time at which the step ended. Null if it has not ended.</summary>
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>Time at which a pause or a timeout ends. Null if there is none.</summary>
    public DateTimeOffset? DueAt { get; init; }

    /// <summary>Number of failed attempts.</summary>
    public int FailedAttempts { get; init; }

    /// <summary>Last error of the step. Null if it has not failed.</summary>
    public string? Error { get; init; }

    /// <summary>
    /// Full text of the exception that caused <see cref="Error"/>, with its inner exceptions. At most 16,384
    /// characters. Null if the error has another cause.
    /// </summary>
    public string? StackTrace { get; init; }

    /// <summary>
    /// Input of the workflow or of a call, or data of an event. Empty if the input of a call exceeded 4 KiB.
    /// </summary>
    public ReadOnlyMemory<byte> Input { get; init; }

    /// <summary>Result of the step. Empty if it has none.</summary>
    public ReadOnlyMemory<byte> Result { get; init; }

    /// <summary>Whether a compensation has undone the step. A retry repeats it with new ids.</summary>
    public bool IsUndone { get; init; }

    /// <summary><see cref="Child"/> as in records and messages.</summary>
    internal string? StoredChild { get; init; }

    /// <summary>Null if there is no child.</summary>
    /// <remarks>A decorator of <see cref="IWorkflows"/> cannot name the child of another tenant.</remarks>
    internal ChildReader? ReadChild { get; init; }

    /// <summary>Whether the step is a step, a call or a write, apart from output.</summary>
    internal bool HasEffects { get; init; }

    /// <summary>Whether the step may have sent an id by which another system ignores a repetition.</summary>
    internal bool HasIds { get; init; }

    /// <summary>Whether an attempt may have had its effect, although it has failed.</summary>
    internal bool IsInDoubt { get; init; }

    /// <summary>Null unless the step is the start of a failed workflow that the node can replay.</summary>
    internal FailureCheck? StillFails { get; init; }

    /// <summary>Null unless the step is the first of a compensation.</summary>
    internal Undoing? Undoes { get; init; }

    /// <summary>
    /// Whether the compensation that begins with this step has returned, or all its steps have succeeded.
    /// </summary>
    internal bool HasUndone { get; init; }

    /// <summary>Number of the newest step at the time of the failure. 0 unless the step has failed.</summary>
    internal long FailedAfter { get; init; }

    internal bool HasSucceeded => this is { EndedAt: not null, Error: null, FailedAfter: 0 };

    /// <summary>Status and headers of a called function's response. Null if there are none.</summary>
    internal ResponseHead? Head { get; init; }
}

/// <summary>Reads the status and the steps of a child. Returns null if the child no longer exists.</summary>
internal delegate ValueTask<(Workflow Child, IReadOnlyList<WorkflowStep> Steps)?> ChildReader(
    CancellationToken ct
);
