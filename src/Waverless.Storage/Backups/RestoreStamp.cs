using Waverless.Kv;
using Waverless.Storage.Apply;
using Waverless.Storage.Engine;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Native;

namespace Waverless.Storage.Backups;

/// <summary>
/// Gives a restored store its own identity. The store gets a new incarnation number, which
/// invalidates revisions, cursors and tokens issued after the backup. Revision numbers jump ahead, so
/// that no number is issued twice. All triggers are paused.
/// </summary>
internal static class RestoreStamp
{
    /// <summary>Gives the restored store in a folder a new incarnation number and a new id.</summary>
    /// <param name="folder">Folder of the copied store, which must not be open elsewhere.</param>
    /// <param name="replaced">
    /// Incarnation of the store that is replaced. 0 if there is none.
    /// </param>
    /// <param name="now">
    /// Current time. Makes repeated restores of one backup distinguishable.
    /// </param>
    public static void Write(string folder, uint replaced, DateTimeOffset now)
    {
        using var keyspace = new RocksKeyspace(
            RocksDatabase.Open(folder, RocksTuning.Small),
            folder
        );
        var copied = StoreHeader.Incarnation(keyspace, folder);
        var incarnation = StoreIdentity.NextIncarnation(now, Math.Max(copied, replaced));
        var batch = new RecordBatch();
        var format = Math.Max(StoreHeader.FormatOf(keyspace), StoreHeader.FormatVersion);
        StoreHeader.Add(batch, format, incarnation);
        NodeRecord.Put(batch, NodeRecord.StoreId, Guid.NewGuid().ToByteArray());
        NodeRecord.Put(batch, NodeRecord.TriggersPaused, default);
        NodeRecord.RenewSecret(batch);
        JumpAll(batch, keyspace, now);
        var outcome = keyspace.Write(batch, sync: true);
        if (!outcome.IsWritten)
        {
            throw new StorageException(
                StorageError.Failed,
                $"storage: the restored store in {folder} cannot be written: {outcome.Reason}"
            );
        }
    }

    /// <summary>
    /// Raises the revision numbers of all partitions above every number that may have been issued.
    /// </summary>
    public static void JumpAll(RecordBatch batch, IKeyspace keyspace, DateTimeOffset now)
    {
        foreach (var (_, number, _) in PartitionDirectory.ReadEntries(keyspace))
        {
            Jump(batch, new PartitionKeys(number), keyspace, now);
        }
    }

    /// <summary>
    /// Replaces a partition's change log with one empty commit that has a new, higher revision
    /// number.
    /// </summary>
    /// <remarks>
    /// The new number skips all revision numbers that the partition may have issued. The store
    /// rejects earlier revisions from then on, so the old changes are not needed.
    /// </remarks>
    /// <param name="batch">Receives the records.</param>
    /// <param name="keys">Keys of the partition.</param>
    /// <param name="keyspace">The store.</param>
    /// <param name="now">Current time.</param>
    /// <param name="known">
    /// Highest issued revision number that the caller knows. 0 to use the store's last revision.
    /// </param>
    /// <returns>The revision number of the empty commit.</returns>
    public static ulong Jump(
        RecordBatch batch,
        PartitionKeys keys,
        IKeyspace keyspace,
        DateTimeOffset now,
        ulong known = 0
    )
    {
        var state = PartitionState.Load(keyspace, keys);
        var number = FirstRevision.After(now, Math.Max(known, state.LastRevision));
        Span<byte> first = stackalloc byte[PartitionKeys.PrefixBytes + sizeof(ulong)];
        Span<byte> end = stackalloc byte[PartitionKeys.PrefixBytes + sizeof(ulong)];
        keys.ChangeLog(first, 0);
        keys.ChangeLog(end, number);
        batch.DeleteRange(first, end);
        FirstRevision.Begin(batch, keys, number, state.StoreTimeMs);
        return number;
    }
}
