using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>Id and delay of a new workflow. Immutable.</summary>
public sealed record WorkflowOptions
{
    /// <summary>
    /// Id of the workflow. If there is already a workflow of the same function with this id, no new workflow
    /// is started, and a start with another input is refused. The id also
    /// selects the partition of a workflow without a partition key.
    /// </summary>
    /// <value>
    /// At most 200 bytes in UTF-8. Must not contain <c>/</c> or control characters. Default: null,
    /// which generates a new id.
    /// </value>
    public string? Id { get; init; }

    /// <summary>Partition key of the workflow. Only for apps that declare partition keys.</summary>
    /// <value>Default: null, which uses the key in the input, or else the key of the invocation.</value>
    public string? PartitionKey { get; init; }

    /// <inheritdoc cref="MessageOptions.FairnessKey"/>
    public string? FairnessKey { get; init; }

    /// <summary>Minimum time before the workflow starts.</summary>
    /// <value>Default: no delay. At most <see cref="MessageLimits.DelayMax"/>.</value>
    public TimeSpan Delay { get; init; }

    /// <summary>
    /// Whether a workflow with the same id that has ended is replaced by a new run. A running workflow is
    /// never replaced.
    /// </summary>
    /// <value>Default: false.</value>
    public bool RestartIfEnded { get; init; }

    /// <inheritdoc cref="Jobs.JobOptions.Tags"/>
    public IReadOnlyList<string> Tags
    {
        get => OwnTags.Items;
        init => OwnTags = WorkTags.Of(value);
    }

    internal WorkTags OwnTags { get; init; }
}
