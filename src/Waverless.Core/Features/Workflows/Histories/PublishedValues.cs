using Waverless.Events;

namespace Waverless.Workflows;

/// <summary>The values that the code of a workflow shows in its status. A replay sets them again.</summary>
/// <param name="Tags">The tags.</param>
/// <param name="Status">The custom status as JSON. Null if there is none.</param>
/// <param name="Sensitive">The sensitive fields of the custom status.</param>
internal sealed record PublishedValues(
    WorkTags Tags,
    string? Status,
    IReadOnlyList<string> Sensitive
)
{
    /// <summary>The status without the history's sensitive values. Null if the status has none.</summary>
    public string? Masked { get; init; }

    /// <summary>Adds the values from before a retry or <c>ContinueAsNew</c> that still apply.</summary>
    public PublishedValues Over(PublishedValues? stored) =>
        stored is null
            ? this
            : (Status is null ? stored : this) with
            {
                Tags = Tags.FillFrom(stored.Tags),
                Masked = (Status ?? stored.Status) == stored.Status ? stored.Masked : null,
            };
}
