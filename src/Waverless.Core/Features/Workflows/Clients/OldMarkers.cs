using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>Removes the <see cref="StartMarkers"/> of starts that ran during a rollback.</summary>
internal sealed class OldMarkers(CommitPipeline commits)
{
    private readonly long _sinceMs = commits.NowMs;

    /// <summary>Returns whether a status comes from a marker that is older than this node.</summary>
    public bool IsInDoubt(WorkflowLocation location, Workflow? status) =>
        !ReferenceEquals(status, location.Status)
        && status?.CreatedAt.ToUnixTimeMilliseconds() < _sinceMs;

    /// <summary>Queues the deletion of such a marker. A start that still waits runs first.</summary>
    public async ValueTask CheckAsync(
        WorkflowLocation location,
        Workflow? status,
        CancellationToken ct
    )
    {
        if (status is null || !IsInDoubt(location, status))
        {
            return;
        }

        var check = WorkflowMessage.Create(
            $"{status.Function}",
            status.Id,
            StartMarkers.Check,
            default
        );
        var once = check.Options with { IdempotencyKey = $"{status.StoredId}/{_sinceMs}" };
        var origin = new CommitOrigin
        {
            Messages = [WorkflowMessage.InFlowOf(status, check with { Options = once })],
        };

        // The next read repeats a rejected commit.
        _ = await commits.CommitAsync(status.Function.App, location.Directory, new(), origin, ct);
    }
}
