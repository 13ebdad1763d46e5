using System.Text;
using Waverless.Apps;
using Waverless.Events;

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
);

/// <summary>Lets debounced work pass a full backlog if it only replaces waiting work.</summary>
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
            || !commits.Behaviors.MergeAtQuota
            || origin is { OnlyMerges: true } or { Timers.Count: > 0 }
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
        await AreMergedAsync(commits.Engine, built.Partition, built.Commit)
            ? await commits.ApplyAsync(built, origin, ct)
            : CommitResult.Rejected(CommitRejection.Overloaded, "The backlog is full.");

    private static async Task<bool> AreMergedAsync(
        IStorageEngine engine,
        PartitionId partition,
        Commit commit
    )
    {
        List<(DebounceStore Store, EventRecord Record)> arrivals = [];
        for (var reader = commit.Read(); reader.TryRead(out var operation); )
        {
            if (operation is { Tag: CommitTag.Event, Position.DueMs: HeldEvent.ArrivalMs })
            {
                var target = operation.PeerApp.IsEmpty
                    ? partition
                    : new(Encoding.UTF8.GetString(operation.PeerApp), operation.PeerPartition);
                var function = Encoding.UTF8.GetString(operation.Function);
                arrivals.Add((new(engine, target, function), EventRecord.Decode(operation.Value)!));
            }
        }

        var areMerged = arrivals.Count > 0 && arrivals.Count == commit.EventCount;
        try
        {
            foreach (var (store, record) in arrivals)
            {
                areMerged = areMerged && await store.HasSlotAsync(record);
            }

            return areMerged;
        }
        catch (StorageException)
        {
            // The sender gets the refusal.
            return false;
        }
    }
}
