using System.ComponentModel;
using Waverless.Apps;
using Waverless.Events;

namespace Waverless.Kv;

/// <summary>Rules of the platform that a custom <see cref="IStorageEngine"/> must apply.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static partial class StorageRules
{
    /// <summary>Returns whether the <see cref="ICommitListener"/> must receive an applied commit.</summary>
    public static bool MustAnnounce(Commit commit) =>
        commit.EventCount + commit.CompletionCount > 0 || commit.HasDeadlines;

    /// <summary>Returns the time in Unix milliseconds by which a commit or read judges expiry.</summary>
    /// <param name="latestMs">Store time of the partition's latest commit. 0 if there is none.</param>
    /// <param name="clockMs"><see cref="Commit.StoreTimeMs"/>, or the clock's time for a read.</param>
    public static long StoreTimeOf(long latestMs, long clockMs) =>
        StoreClock.Next(latestMs, clockMs);

    /// <summary>Returns the maximum length in bytes of the keys in an area.</summary>
    public static int KeyBytesMax(KvLimits limits, KeyArea area) =>
        limits.KeyBytesMax + (area == KeyArea.System ? KvLimits.SystemKeyBytesExtra : 0);

    /// <summary>
    /// Returns whether the bytes of a key and its value count toward <see cref="CommitTag.Quota"/>. The
    /// quota's number of keys covers only <see cref="KeyArea.Data"/>.
    /// </summary>
    public static bool CountsTowardQuota(KeyArea area, ReadOnlySpan<byte> key) =>
        area == KeyArea.Data || BlobKeys.IsChunk(key);

    /// <summary>
    /// Returns whether a key is an index entry of an entity. <see cref="CommitTag.Forget"/> removes the
    /// changes of such keys from the change log, because the keys contain values of the entity.
    /// </summary>
    public static bool IsIndexEntry(ReadOnlySpan<byte> key, ReadOnlySpan<byte> entityKey) =>
        DerivedKeys.HasSource(key, entityKey);

    /// <summary>Returns the position at which an event is stored and looked up in a state.</summary>
    public static EventPosition PositionIn(EventState state, EventPosition position) =>
        state switch
        {
            EventState.Due or EventState.Delayed => position,
            EventState.Outbox => position with { DueMs = 0, Priority = 0 },
            _ => position with { DueMs = 0 },
        };

    /// <summary>Returns whether an operation adds an event that contains its key's previous value.</summary>
    public static bool NeedsOldValue(in CommitOperation operation) =>
        operation.Tag == CommitTag.Event && EventRecordCodec.WantsOldValue(operation.Value);

    /// <summary>Returns the record to store for an operation that adds or moves an event.</summary>
    /// <param name="operation">The operation.</param>
    /// <param name="oldValue">
    /// Value of the operation's key before the commit, even if the value has expired. Null if there is
    /// none. Used only if <see cref="NeedsOldValue"/> returns true.
    /// </param>
    public static byte[] RecordOf(in CommitOperation operation, byte[]? oldValue) =>
        NeedsOldValue(operation)
            ? EventRecordCodec.WithOldValue(
                operation.Value,
                oldValue?.Length <= EventRecord.ValueBytesMax
                || EventRecordCodec.WantsWholeValue(operation.Value)
                    ? oldValue
                    : null
            )
            : operation.Value.ToArray();
}
