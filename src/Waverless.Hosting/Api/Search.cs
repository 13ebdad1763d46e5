using System.ComponentModel.DataAnnotations;

namespace Waverless.Hosting.Api;

/// <summary>The progress of an action on the counted matches of a search.</summary>
/// <param name="Skipped">Number of items that no longer needed the action.</param>
/// <param name="Complete">Whether all items were changed or skipped, or have failed.</param>
internal sealed record BulkInfo(
    string Id,
    [property: AllowedValues("jobs", "workflows")] string Kind,
    [property: AllowedValues("retry", "cancel", "terminate")] string Action,
    string? Tenant,
    DateTimeOffset CreatedAt,
    int Total,
    int Changed,
    int Skipped,
    int Failed,
    bool Complete
)
{
    /// <summary>Number of further matches that are child workflows and follow an ancestor.</summary>
    public int? LeftToAncestors { get; init; }
}

internal sealed record BulkList(BulkInfo[] Operations, string? Next) : IPage;

/// <summary>A job or workflow that a bulk operation could not change.</summary>
internal sealed record BulkFailureInfo(string Function, string Id, string? Tenant, string Error);

internal sealed record BulkFailureList(BulkFailureInfo[] Failures, string? Next) : IPage;
