using System.Buffers.Binary;
using System.Text;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Objects;
using Waverless.Tenancy;

namespace Waverless.Storage.Engine;

/// <summary>Does one step of an erasure in a partition.</summary>
/// <remarks>
/// Searches run outside the sequencer, so they delay no commit. The request itself is committed last, which
/// shows that the searched copy was valid.
/// </remarks>
internal sealed class ErasureRun(
    IKeyspace keyspace,
    EngineObjects objects,
    Partition partition,
    Commit request,
    Erasure erasure,
    Plugins kinds,
    CancellationToken ct
)
{
    private const int RecordsPerCommit = 128;

    // Revision of the last commit that this step has made. 0 if there is none.
    private ulong _changed;

    private RecordOwner? Tenant { get; } =
        erasure.Step == ErasureStep.Tenant ? RecordOwner.Decode(erasure.Key.Span, kinds) : null;

    public async ValueTask<CommitResult> RunAsync()
    {
        try
        {
            var failure = erasure.Step switch
            {
                ErasureStep.Purge => null,
                ErasureStep.Deadlines => await EraseDeadlinesAsync(),
                ErasureStep.OldChanges => await EraseOldChangesAsync(),
                ErasureStep.Tenant => await EraseDeadlinesAsync()
                    ?? await EraseTenantAsync()
                    ?? await EraseObjectsAsync(),
                ErasureStep.Objects => await EraseObjectsAsync(),
                ErasureStep.OldObjects => await objects.EraseAsync(
                    partition,
                    request,
                    isErased: null,
                    ct
                ),
                _ => await EraseEventsAsync(),
            };
            var result = failure ?? await partition.Sequencer.CommitAsync(request, ct);
            return erasure.Step switch
            {
                _ when !result.IsCommitted => result,
                ErasureStep.Deadlines => CommitResult.Committed(
                    partition.Identity.At(Math.Max(_changed, erasure.Until))
                ),
                ErasureStep.Purge => await PurgeAsync(result.Revision.Number) ?? result,
                ErasureStep.OldChanges => await PurgeAsync(_changed) ?? result,
                _ => result,
            };
        }
        catch (StorageException failure)
        {
            return PartitionSequencer.Unreadable(failure);
        }
    }

    private async ValueTask<CommitResult?> PurgeAsync(ulong revision)
    {
        if (partition is not { Log: { } log, Queue: { } queue })
        {
            return null;
        }

        var purging = log.PurgeAsync(revision, queue.OpenConfirmed);
        return await purging.OrCancelledAsync(ct) is { } reason
            ? CommitResult.Rejected(CommitRejection.Unavailable, reason)
            : null;
    }

    private ValueTask<CommitResult?> EraseObjectsAsync() =>
        objects.EraseAsync(
            partition,
            request,
            unused => unused.IsErasedWith(erasure.Key, Tenant),
            ct
        );

    // Any commit trims the log, also an empty one.
    private ValueTask<CommitResult?> EraseOldChangesAsync() =>
        partition.Fence is not { IsMoving: true }
        && partition.Trimmer.MarkExpired((long)erasure.Until)
            ? CommitAsync(new Commit())
            : default;

    private async ValueTask<CommitResult?> EraseDeadlinesAsync()
    {
        foreach (var page in FindDeadlines().Chunk(RecordsPerCommit))
        {
            var commit = new Commit();
            foreach (var entry in page)
            {
                commit.Expire(entry.Key.Span, entry.Number, entry.DeadlineMs, entry.Area);
            }

            if (await CommitAsync(commit) is { } failure)
            {
                return failure;
            }
        }

        return null;
    }

    private IEnumerable<ExpiringKey> FindDeadlines()
    {
        using var cursor = KeyspaceScan.OpenDeadlines(keyspace, partition.Keys, 0);
        while (cursor.MoveNext())
        {
            var listed = cursor.Key[PartitionKeys.PrefixBytes..];
            var name = listed[(sizeof(long) + 1)..];
            var area = (KeyArea)listed[sizeof(long)];
            if (
                Tenant?.CanEraseDeadline(area, name)
                ?? (area == KeyArea.Data && DerivedKeys.HasSource(name, erasure.Key.Span))
            )
            {
                var entry = new ExpiringKey(
                    area,
                    new KvKey(name.ToArray()),
                    BinaryPrimitives.ReadUInt64LittleEndian(cursor.Value),
                    BinaryPrimitives.ReadInt64BigEndian(listed)
                );
                if (entry.DeadlineMs <= request.StoreTimeMs || !IsStored(entry))
                {
                    yield return entry;
                }
            }
        }
    }

    private async ValueTask<CommitResult?> EraseTenantAsync()
    {
        foreach (var page in FindChanges().Chunk(RecordsPerCommit))
        {
            var commit = new Commit();
            foreach (var near in page.GroupBy(revision => revision / RecordsPerCommit))
            {
                commit.EraseTenant(erasure.Key.Span, near.First() - 1, near.Last());
            }

            if (await CommitAsync(commit) is { } failure)
            {
                return failure;
            }
        }

        return null;
    }

    /// <summary>Returns the revisions in the change log that name a key of the tenant.</summary>
    private IEnumerable<ulong> FindChanges()
    {
        using var log = KeyspaceScan.OpenChangeLog(keyspace, partition.Keys, 0);
        while (log.MoveNext())
        {
            var isFound = false;
            for (var changes = new ChangeRecordReader(log.Value); !isFound && changes.MoveNext(); )
            {
                isFound = Tenant!.OwnsKey(changes.Key);
            }

            if (isFound)
            {
                yield return BinaryPrimitives.ReadUInt64BigEndian(
                    log.Key[PartitionKeys.PrefixBytes..]
                );
            }
        }
    }

    private bool IsStored(ExpiringKey entry)
    {
        var key = new byte[PartitionKeys.PrefixBytes + entry.Key.Span.Length];
        partition.Keys.Value(key, entry.Area, entry.Key.Span);
        using var value = keyspace.Pin(key);
        return value.IsFound && StoredValue.Revision(value.Bytes) == entry.Number;
    }

    private async ValueTask<CommitResult?> EraseEventsAsync()
    {
        // Events change their state during a search, so only a search that finds nothing ends the step.
        while (true)
        {
            var commit = erasure.ToCommit();
            var hasOthers = FindEvents(commit, out var unreadable);
            if (commit.ConditionCount == 0)
            {
                return unreadable is not null && erasure.Step != ErasureStep.Drain
                        ? CommitResult.Rejected(CommitRejection.StorageFailed, unreadable)
                    : hasOthers ? CommitResult.ConditionFailed(0)
                    : null;
            }

            if (await CommitAsync(commit) is { Status: not CommitStatus.ConditionFailed } failure)
            {
                return failure;
            }
        }
    }

    /// <summary>Names the events to change. Returns whether another event makes the step fail.</summary>
    private bool FindEvents(Commit commit, out string? unreadable)
    {
        unreadable = null;
        var hasOthers = false;
        using var cursor = KeyspaceScan.Open(keyspace, partition.Keys, KeySpace.Events);
        while (commit.ConditionCount < RecordsPerCommit && cursor.MoveNext())
        {
            var key = cursor.Key[PartitionKeys.PrefixBytes..];
            var state = (EventState)key[0];
            var position = PartitionKeys.ReadPosition(key[^PartitionKeys.PositionBytes..]);
            var encoded = EventValues.RecordIn(state, cursor.Value);

            // An unreadable event can contain the value without the bytes of the key.
            if (erasure.Step == ErasureStep.Drain && encoded.IndexOf(erasure.Key.Span) < 0)
            {
                continue;
            }

            if (EventRecord.Decode(encoded) is not { } record)
            {
                var function =
                    state == EventState.Outbox ? "" : Encoding.UTF8.GetString(key.Slice(2, key[1]));
                unreadable ??= UnreadableEvents.Describe(partition.Id, function, position);
                continue;
            }

            if (!erasure.IsIn(record, position))
            {
                continue;
            }

            if (erasure.Changes(state, record))
            {
                commit.RequireEvent(key.Slice(2, key[1]), state, position);
            }
            else
            {
                hasOthers |=
                    erasure.Step != ErasureStep.Drain
                    || state is EventState.Ready or EventState.Outbox;
            }
        }

        return hasOthers;
    }

    /// <summary>Returns the result of a commit that has failed, otherwise null.</summary>
    private async ValueTask<CommitResult?> CommitAsync(Commit commit)
    {
        commit.Epoch = request.Epoch;
        commit.Restamp(request.StoreTimeMs);
        var result = await partition.Sequencer.CommitAsync(commit, ct);
        _changed = result.IsCommitted ? result.Revision.Number : _changed;
        return result.IsCommitted ? null : result;
    }
}
