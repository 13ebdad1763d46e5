using System.Collections.Concurrent;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Locks;

/// <summary>Writes and deletes the records of the locks in this node's partitions. Thread-safe.</summary>
internal sealed class LockRecords(CommitPipeline commits, ulong bootId)
{
    private readonly ConcurrentDictionary<PartitionId, ReleasedRecords> _released = new();
    private readonly ConcurrentDictionary<PartitionId, bool> _swept = new();

    /// <summary>
    /// Deletes the lock records that this node wrote before it restarted. Runs once per partition.
    /// </summary>
    /// <remarks>
    /// The former holders may still be running on other nodes. Without the records, their commits
    /// fail, so the locks can safely be granted again.
    /// </remarks>
    /// <exception cref="InvocationRefusedException">
    /// The records could not be deleted.
    /// </exception>
    public async ValueTask SweepAsync(PartitionId partition)
    {
        if (_swept.ContainsKey(partition))
        {
            return;
        }

        var reason = "the store did not respond.";
        var code = FailureCode.None;
        try
        {
            if (await RemoveAsync(partition, LockRecord.MatchesBoot(bootId)))
            {
                _swept.TryAdd(partition, true);
                return;
            }
        }
        catch (StorageException failure)
        {
            reason = failure.Message;
            code = failure.Code;
        }

        throw new InvocationRefusedException(
            InvocationStatus.Unavailable,
            $"Could not release the locks held in {partition} before the node restarted: {reason}"
        )
        {
            Code = code,
        };
    }

    /// <summary>
    /// Deletes the lock records of a partition, except those selected by <paramref name="isKept"/>.
    /// Returns false if some could not be deleted.
    /// </summary>
    public async ValueTask<bool> RemoveAsync(
        PartitionId partition,
        Func<ReadOnlyMemory<byte>, bool> isKept
    )
    {
        var isDone = true;
        var range = KvRange.Prefix(LockRecord.PrefixText);
        while (true)
        {
            var how = new ReadOptions(0, KeyArea.System);
            var page = await commits.Engine.ScanAsync(
                partition,
                range,
                how,
                CancellationToken.None
            );
            var commit = new Commit();
            foreach (var entry in page.Entries.Where(entry => !isKept(entry.Key.Utf8)))
            {
                commit.Delete(entry.Key.Span, KeyArea.System);
            }

            if (commit.OperationCount > 0)
            {
                isDone &= (await CommitAsync(partition, commit)).IsCommitted;
            }

            if (page.Next is not { } next)
            {
                return isDone;
            }

            range = range.ContinueAt(next);
        }
    }

    public ReleasedRecords Released(PartitionId partition) =>
        _released.TryGetValue(partition, out var released)
            ? released
            : _released.GetOrAdd(partition, static _ => new ReleasedRecords());

    public async ValueTask<CommitResult> CommitAsync(PartitionId partition, Commit commit)
    {
        try
        {
            var ct = CancellationToken.None;
            return await commits.CommitAsync(partition.App, partition, commit, default, ct);
        }
        catch (StorageException failure)
        {
            return CommitResult.Rejected(
                failure.Error == StorageError.Unavailable
                    ? CommitRejection.Unavailable
                    : CommitRejection.StorageFailed,
                failure.Message,
                failure.Code
            );
        }
    }
}
