using Waverless.Apps;

namespace Waverless.Kv;

/// <summary>Recognizes records that start work later.</summary>
/// <remarks>Their commits are checked against <see cref="DeferredBounds"/>, and never backdated.</remarks>
internal interface IDeferredRecords : IPlugin
{
    bool AreIn(Commit commit);
}

/// <summary>Completes the changes of records whose effect depends on the stored records.</summary>
internal interface IRecordReconciler : IPlugin
{
    /// <summary>The result if the stored records have changed, and the commit cannot be repeated.</summary>
    CommitResult Conflict { get; }

    bool IsNeeded(Commit commit);

    /// <summary>Adds conditions and mutations. Called again if one of these conditions fails.</summary>
    ValueTask AppendAsync(
        CatalogSnapshot catalog,
        PartitionId partition,
        Commit commit,
        CancellationToken ct
    );
}

/// <summary>Commits the records that features add to batches.</summary>
internal static class FeatureRecords
{
    /// <summary>Adds changes to a commit. Returns the first rejection, or null.</summary>
    public static CommitResult? Append(
        Commit commit,
        IReadOnlyList<RecordChange> changes,
        RecordWriter writer
    )
    {
        if (
            changes.Count > RecordChange.CountMax
            && changes.CountBy(one => one.Kind).MaxBy(kind => kind.Value)
                is { Value: > RecordChange.CountMax } most
        )
        {
            return KvRejection.Count(most.Key, most.Value, RecordChange.CountMax);
        }

        for (var index = 0; index < changes.Count; index++)
        {
            if (changes[index].AppendTo(commit, writer) is { } refusal)
            {
                return refusal;
            }
        }

        return null;
    }

    /// <summary>Returns whether a commit writes records that start work later.</summary>
    public static bool DefersWork(this CatalogSnapshot catalog, Commit commit)
    {
        foreach (
            var records in commit.SystemCount == 0 ? [] : catalog.Plugins.Of<IDeferredRecords>()
        )
        {
            if (records.AreIn(commit))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Passes a commit to the store, with the operations of its reconcilers.</summary>
    public static ValueTask<CommitResult> CommitAsync(
        IStorageEngine engine,
        in BuiltCommit built,
        CancellationToken ct
    )
    {
        IRecordReconciler[] needed = [];
        foreach (var reconciler in built.Catalog.Plugins.Of<IRecordReconciler>())
        {
            needed = reconciler.IsNeeded(built.Commit) ? [.. needed, reconciler] : needed;
        }

        return needed is []
            ? engine.CommitAsync(built.Partition, built.Commit, ct)
            : ReconcileAsync(engine, built, needed, ct);
    }

    private static async ValueTask<CommitResult> ReconcileAsync(
        IStorageEngine engine,
        BuiltCommit built,
        IRecordReconciler[] reconcilers,
        CancellationToken ct
    )
    {
        var commit = built.Commit;
        var mark = commit.Mark();
        var id = commit.CommandId;
        var ends = new int[reconcilers.Length];
        while (true)
        {
            for (var index = 0; index < reconcilers.Length; index++)
            {
                await reconcilers[index].AppendAsync(built.Catalog, built.Partition, commit, ct);
                ends[index] = commit.ConditionCount;
            }

            var result = await engine.CommitAsync(built.Partition, commit, ct);
            if (
                result.Status != CommitStatus.ConditionFailed
                || result.FailedCondition < mark.Conditions
            )
            {
                return result;
            }

            commit.ResetTo(mark);
            commit.SetCommandId(id);

            // A failed condition ends an external transaction.
            if (commit.Transaction is not null)
            {
                return reconcilers[ends[..^1].Count(end => end <= result.FailedCondition)].Conflict;
            }
        }
    }
}
