using System.ComponentModel.DataAnnotations;

namespace Waverless.Hosting.Api;

internal sealed record JobList(JobInfo[] Jobs, string? Next) : IPage;

[WrittenFirst]
internal abstract record JobFields
{
    public string Id { get; init; } = "";
    public string Function { get; init; } = "";
    public string? Tenant { get; init; }

    [AllowedValues("waiting", "running", "retrying", "succeeded", "failed", "cancelled")]
    public string State { get; init; } = "";
    public int Attempts { get; init; }
    public DateTimeOffset CreatedAt { get; init; }
    public DateTimeOffset? DueAt { get; init; }
    public DateTimeOffset? StartedAt { get; init; }
    public DateTimeOffset? EndedAt { get; init; }
    public bool? Cancelling { get; init; }
    public double? Progress { get; init; }
    public string? ProgressText { get; init; }
    public string? Error { get; init; }
    public string? ContinuedBy { get; init; }

    /// <summary>Only the management API returns the tags.</summary>
    public string[]? Tags { get; init; }
}

/// <summary>The status of a job.</summary>
internal sealed record JobInfo : JobFields;

/// <summary>A job with its result.</summary>
internal sealed record JobDetail(
    string? ContentType,
    UserData? Result,
    byte[]? ResultBase64,
    string? StackTrace
) : JobFields
{
    /// <summary>The result as JSON with enums by name. Absent if equal.</summary>
    public string? NamedResult { get; init; }

    /// <summary>The reason why the job waits. Only the management API returns it.</summary>
    public WaitInfo? WaitsFor { get; init; }
}

/// <param name="Cancelled">False if the job or run had already ended.</param>
internal sealed record CancelResult(bool Cancelled);

/// <summary>The numbers of jobs or workflows.</summary>
/// <param name="States">A number for each state that a job or a workflow can have.</param>
/// <param name="Complete">False if a partition could not be read.</param>
internal sealed record CountsInfo(
    Dictionary<string, long> States,
    Timestamp CountedAt,
    bool Complete
) : MergedResponse;
