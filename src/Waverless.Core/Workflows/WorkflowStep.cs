using System.Text;

namespace Waverless.Workflows;

/// <summary>A step or event in the history of a workflow. Immutable.</summary>
public sealed record WorkflowStep
{
    /// <summary>
    /// Number of the step, for <see cref="IWorkflows.RetryAsync"/>. 0 for events and for the start.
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
    /// Input of the workflow or of a call, or data of an event. Empty if the input of a call exceeded 4 KiB.
    /// </summary>
    public ReadOnlyMemory<byte> Input { get; init; }

    /// <summary>Result of the step. Empty if it has none.</summary>
    public ReadOnlyMemory<byte> Result { get; init; }

    /// <summary>Converts the history items of a workflow to a list of steps and events.</summary>
    internal static IReadOnlyList<WorkflowStep> Of(IEnumerable<HistoryItem> history)
    {
        var steps = new List<WorkflowStep>();
        var places = new Dictionary<long, int>();
        foreach (var item in history)
        {
            if (item.IsStep || item.Step == 0)
            {
                places[item.Step] = steps.Count;
                steps.Add(Begun(item));
            }
            else if (places.TryGetValue(item.Step, out var place))
            {
                steps[place] = With(steps[place], item);
            }
        }

        return steps;
    }

    private static WorkflowStep Begun(HistoryItem item) =>
        new()
        {
            Number = item.Step,
            Kind = item.Kind switch
            {
                HistoryKind.Started => "start",
                HistoryKind.Raised => "event",
                HistoryKind.Cancelled or HistoryKind.Abandoned => "cancel",
                var other => other.ToString().ToLowerInvariant(),
            },
            Name = item.Name,
            Child = item.Child,
            StartedAt = Time(item.TimeMs),
            EndedAt = item.IsInstant || !item.IsStep ? Time(item.TimeMs) : null,
            DueAt = item.DueMs == 0 ? null : Time(item.DueMs),
            Input = item.IsRefused ? default : item.Data,
            Error = item.IsRefused ? Encoding.UTF8.GetString(item.Data.Span) : null,
        };

    private static WorkflowStep With(WorkflowStep step, HistoryItem item) =>
        item.Kind switch
        {
            HistoryKind.Completed => step with
            {
                EndedAt = Time(item.TimeMs),
                Error = null,
                Result = item.Data,
            },
            HistoryKind.Failed => step with
            {
                EndedAt = Time(item.TimeMs),
                FailedAttempts = step.FailedAttempts + 1,
                Error = Encoding.UTF8.GetString(item.Data.Span),
            },
            HistoryKind.Retrying => step with
            {
                FailedAttempts = step.FailedAttempts + 1,
                Error = Encoding.UTF8.GetString(item.Data.Span),
                DueAt = Time(item.DueMs),
            },
            HistoryKind.Fired when step.Kind != "step" => step with { EndedAt = Time(item.TimeMs) },
            _ => step,
        };

    private static DateTimeOffset Time(long ms) => DateTimeOffset.FromUnixTimeMilliseconds(ms);
}
