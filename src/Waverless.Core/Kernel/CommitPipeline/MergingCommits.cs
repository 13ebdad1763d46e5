using Waverless.Apps;

namespace Waverless.Kv;

/// <summary>A commit with its events, and the values that were used to add them.</summary>
internal readonly record struct BuiltCommit(
    Commit Commit,
    CommitMark BeforeEvents,
    string App,
    PartitionId? Home,
    PartitionId Partition,
    CatalogSnapshot Catalog,
    long NowMs,
    int DelayedCount
)
{
    /// <summary>Null if no events can pass a full backlog.</summary>
    public IEventMerger? Merger => Catalog.Plugins.Find<IEventMerger>();
}

/// <summary>Recognizes events that replace waiting events.</summary>
internal interface IEventMerger : IPlugin
{
    /// <summary>Returns whether a commit has events, and none of them adds to the backlog.</summary>
    Task<bool> AreMergedAsync(PartitionId partition, Commit commit);
}

/// <summary>Lets work pass a full backlog if it only replaces waiting work.</summary>
internal static class MergingCommits
{
    /// <summary>Repeats a refused commit without the soft limits if all its events are merged.</summary>
    public static async ValueTask<CommitResult> OrMergeAsync(
        this CommitPipeline commits,
        ValueTask<CommitResult> attempt,
        BuiltCommit built,
        CommitOrigin origin,
        CancellationToken ct
    )
    {
        var result = await attempt;
        if (
            result.Rejection != CommitRejection.Overloaded
            || built.Merger is null
            || origin is { OnlyMerges: true } or { Records: not null }
        )
        {
            return result;
        }

        var merging = origin with
        {
            OnlyMerges = true,
            Context = origin.Context with { FollowsEvent = true },
        };
        built.Commit.ResetTo(built.BeforeEvents);
        var merged = await commits.CommitCoreAsync(
            built.App,
            built.Home,
            built.Commit,
            merging,
            ct
        );
        return merged.Rejection == CommitRejection.Overloaded ? result : merged;
    }

    /// <summary>Applies a repeated commit, unless one of its events would add to the backlog.</summary>
    public static async ValueTask<CommitResult> ApplyIfMergedAsync(
        this CommitPipeline commits,
        BuiltCommit built,
        CommitOrigin origin,
        CancellationToken ct
    ) =>
        await built.Merger!.AreMergedAsync(built.Partition, built.Commit)
            ? await commits.ApplyAsync(built, origin, ct)
            : CommitResult.Rejected(CommitRejection.Overloaded, "The backlog is full.");
}
