using Waverless.Apps;
using Waverless.Kv.Transfer;

namespace Waverless.Kv;

/// <summary>Checks the sizes in a commit, and that its keys are in one partition.</summary>
internal static class CommitKeys
{
    /// <summary>Returns a rejection, or null and the partition of the commit.</summary>
    public static CommitResult? Check(
        CommitPipeline commits,
        string app,
        PartitionId? home,
        Commit commit,
        in CommitOrigin origin,
        out PartitionId partition
    )
    {
        partition = home ?? default;
        var known = home is not null;
        var reader = commit.Read();
        while (reader.TryRead(out var operation))
        {
            // System keys are exempt from these checks. So are deletions of expired keys: such a key
            // was valid when it was written, but may exceed the current size limits.
            var isPlatforms = operation.Area == KeyArea.System || operation.Tag == CommitTag.Expire;
            if (!operation.Tag.HasArea() || isPlatforms)
            {
                continue;
            }

            if (commits.CheckSizes(operation) is { } tooLarge)
            {
                return tooLarge;
            }

            // Skip range conditions: the start key of a range may map to a different partition than
            // the one that was scanned.
            if (
                operation.Tag == CommitTag.RequireRangeUnchanged
                || DerivedKeys.IsPerPartition(operation.Key)
            )
            {
                continue;
            }

            var owner = commits.PartitionOf(app, operation.Key);
            if (
                known
                && partition.Epoch != 0
                && partition.Epoch < owner.Epoch
                && owner.Epoch > PartitionId.PlainEpoch
            )
            {
                return PartitionFence.Rejection(app);
            }

            if (known && owner != partition)
            {
                return KvRejection.CrossPartition(partition, owner);
            }

            partition = owner;
            known = true;
        }

        if (!known)
        {
            partition = commits.HomeOf(app, commit, origin);
        }

        var limits = commits.Limits;
        var operations = commit.ConditionCount + commit.MutationCount - commit.SystemCount;
        return operations > limits.BatchOperationsMax || commit.EncodedBytes > limits.BatchBytesMax
            ? KvRejection.BatchSize(commit, limits)
            : null;
    }

    /// <summary>
    /// Returns the partition for a batch from host code. A batch with keys uses the partition of its
    /// keys. A batch with only messages uses the partition of its first message, so that this message
    /// bypasses the outbox.
    /// </summary>
    public static PartitionId HomeOf(
        this CommitPipeline commits,
        string app,
        Commit commit,
        in CommitOrigin origin
    )
    {
        var reader = commit.Read();
        while (reader.TryRead(out var operation))
        {
            if (operation.HasDataKey && !DerivedKeys.IsPerPartition(operation.Key))
            {
                return commits.PartitionOf(app, operation.Key);
            }
        }

        return origin is { Messages: [var first, ..], Records: null }
            ? first.PartitionIn(commits.Catalog, app)
            : commits
                .Catalog.Apps.GetValueOrDefault(app)
                ?.Partitions.IdOfValue(origin.Records is null ? null : origin.InheritedKey)
                ?? new PartitionId(app, 0);
    }

    /// <summary>Rejects a batch of host code with a key that would miss its trigger.</summary>
    /// <remarks>A function writes only declared keys, and the type of an entity declares its own.</remarks>
    public static CommitResult? CheckDeclared(CatalogSnapshot catalog, string app, KvBatch batch)
    {
        if (
            batch.MaintainsIndexes
            || batch.Commit.MutationCount == 0
            || catalog.KeysOf(app) is not { HasTriggers: true } declared
        )
        {
            return null;
        }

        for (var reader = batch.Commit.Read(); reader.TryRead(out var operation); )
        {
            if (
                operation.ChangesData
                && operation.Tag.IsPut()
                && declared.FindMissedTrigger(operation.Key) is { } reason
            )
            {
                return CommitResult.Rejected(CommitRejection.UndeclaredKey, reason);
            }
        }

        return null;
    }

    /// <summary>Returns a rejection if a key is empty or a key or value is too long, or null.</summary>
    public static CommitResult? CheckSizes(
        this CommitPipeline commits,
        in CommitOperation operation
    )
    {
        var limits = commits.Limits;
        var isRange = operation.Tag == CommitTag.RequireRangeUnchanged;
        if (!isRange && (uint)(operation.Key.Length - 1) >= (uint)limits.KeyBytesMax)
        {
            return KvRejection.KeyLength(operation.Key, limits.KeyBytesMax);
        }

        return operation.Tag.IsPut() && operation.Value.Length > limits.ValueBytesMax
            ? KvRejection.ValueLength(operation.Key, operation.Value.Length, limits.ValueBytesMax)
            : null;
    }
}
