using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Text;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Kv.Transfer;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Moves;

namespace Waverless.Storage.Engine;

/// <summary>
/// Maps partition ids to the partitions of an engine. Each partition gets a 4-byte number on first
/// use, so that keys stay short regardless of the app's name. Thread-safe.
/// </summary>
internal sealed class PartitionDirectory(EngineContext context)
{
    /// <summary>Number for records that belong to the node and not to a partition.</summary>
    public const uint NodeNumber = 0;

    private const byte PartitionName = 1;
    private const int HeadBytes = PartitionKeys.PrefixBytes + 2;

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<PartitionId, Partition> _partitions = new();
    private ShardFences _fences = new(context);
    private uint _lastNumber = NodeNumber;
    private bool _closed;

    // Numbers of the copies that an earlier process has left. They can have values that were erased since.
    private List<uint> _inherited = [];

    // The highest PartitionId.Number that any app has had.
    private volatile int _highestId;

    /// <summary>Ids of the partitions that contain data or once contained data.</summary>
    public IReadOnlyCollection<PartitionId> Ids => [.. _partitions.Select(entry => entry.Value.Id)];

    /// <summary>All partitions of the engine.</summary>
    public ICollection<Partition> All => _partitions.Values;

    /// <summary>Loads the partitions from the keyspace.</summary>
    /// <param name="kept">Numbers of the unfinished imports that will be resumed.</param>
    public void Load(IReadOnlySet<uint> kept)
    {
        _fences = ShardFences.Load(context);
        _inherited = context.SharedLog is null ? [] : UnfinishedImports.Read(context.Keyspace);
        _lastNumber = Math.Max(context.Issued.Last, UnfinishedImports.Delete(context, kept));
        foreach (var number in _inherited.Except(kept))
        {
            MovedKeys.Purge(context.Keyspace, number);
        }

        foreach (var (id, number, offset) in ReadEntries(context.Keyspace))
        {
            Add(id, number, offset);
            _lastNumber = Math.Max(_lastNumber, number);
        }
    }

    /// <summary>Returns the partitions in a keyspace, with their numbers.</summary>
    public static List<(PartitionId Id, uint Number, uint Offset)> ReadEntries(
        IKeyspaceView keyspace
    )
    {
        var names = new List<(PartitionId, uint, uint)>();
        var keys = new PartitionKeys(NodeNumber);
        using var cursor = KeyspaceScan.Open(keyspace, keys, KeySpace.Meta);
        while (cursor.MoveNext())
        {
            var key = cursor.Key;
            if (key.Length < HeadBytes || key[PartitionKeys.PrefixBytes] != PartitionName)
            {
                continue;
            }

            var id = new PartitionId(
                Encoding.UTF8.GetString(key[HeadBytes..]),
                key[PartitionKeys.PrefixBytes + 1]
            );
            // An imported partition keeps the incarnation number that it had on its previous node.
            // The offset is that number minus this store's incarnation number.
            var offset =
                cursor.Value.Length < 2 * sizeof(uint)
                    ? 0
                    : BinaryPrimitives.ReadUInt32LittleEndian(cursor.Value[sizeof(uint)..]);
            names.Add((id, BinaryPrimitives.ReadUInt32LittleEndian(cursor.Value), offset));
        }

        return names;
    }

    /// <inheritdoc cref="IPartitionIndex.FindPartitions"/>
    public List<PartitionId> IdsOf(string app)
    {
        var ids = new List<PartitionId>();
        for (var number = 0; number <= _highestId; number++)
        {
            if (Find(new PartitionId(app, number)) is { } partition)
            {
                ids.Add(partition.Id);
            }
        }

        return ids;
    }

    /// <summary>Returns a partition. Null if it does not exist.</summary>
    public Partition? Find(PartitionId id) =>
        _partitions.TryGetValue(id, out var partition) ? partition : null;

    /// <summary>
    /// Returns a partition and creates it if it does not exist. Null if it cannot be created;
    /// <paramref name="refusal"/> then contains the reason.
    /// </summary>
    public Partition? Open(PartitionId id, out CommitResult refusal)
    {
        refusal = default;
        if (_partitions.TryGetValue(id, out var partition))
        {
            return partition;
        }

        lock (_gate)
        {
            if (_partitions.TryGetValue(id, out partition))
            {
                return partition;
            }

            if (_closed)
            {
                refusal = CommitResult.Rejected(
                    CommitRejection.Closed,
                    "storage: the engine is closed"
                );
                return null;
            }

            if (_fences.IsFenced(id))
            {
                refusal = PartitionSequencer.Fenced(id);
                return null;
            }

            return Create(id, ref refusal);
        }
    }

    /// <summary>Fenced shards, which accept no commits.</summary>
    public IReadOnlyCollection<int> Fenced
    {
        get
        {
            lock (_gate)
            {
                return _fences.All;
            }
        }
    }

    /// <summary>
    /// Makes the partitions of a shard reject commits, and waits for running commits.
    /// </summary>
    /// <exception cref="StorageException">The write failed.</exception>
    public async Task FenceAsync(int shard)
    {
        List<Partition> partitions;
        lock (_gate)
        {
            _fences.Set(shard, isFenced: true);
            partitions = [.. OfShard(shard)];
        }

        foreach (var partition in partitions)
        {
            await partition.Sequencer.FenceAsync();
        }
    }

    /// <summary>Lets the partitions of a shard accept commits again.</summary>
    /// <exception cref="StorageException">The write failed.</exception>
    public void Unfence(int shard)
    {
        lock (_gate)
        {
            _fences.Set(shard, isFenced: false);
            foreach (var partition in OfShard(shard))
            {
                partition.Sequencer.Unfence();
            }
        }
    }

    /// <summary>Starts the import of a partition from another node.</summary>
    /// <exception cref="StorageException">
    /// The partition exists already, or the write failed.
    /// </exception>
    public PartitionImport Import(PartitionId id, uint incarnation)
    {
        lock (_gate)
        {
            if (_closed || _partitions.ContainsKey(id))
            {
                throw new StorageException(
                    _closed ? StorageError.Closed : StorageError.Failed,
                    _closed
                        ? "storage: the engine is closed"
                        : $"storage: partition {id} already exists on this node"
                );
            }

            var number = _lastNumber + 1;
            UnfinishedImports.Begin(context, number);
            _lastNumber = number;
            return Resume(id, incarnation, number);
        }
    }

    /// <summary>Returns the unfinished import with a partition number.</summary>
    public PartitionImport Resume(PartitionId id, uint incarnation, uint number) =>
        new(context, this, id, number, unchecked(incarnation - context.Incarnation));

    /// <summary>
    /// Completes an import. The data that was imported under the partition number
    /// <paramref name="number"/> becomes available as the partition <paramref name="id"/>.
    /// </summary>
    /// <exception cref="StorageException">
    /// The partition exists already, or the write failed.
    /// </exception>
    public Partition Complete(PartitionId id, uint number, uint offset, LogHead? head = null)
    {
        lock (_gate)
        {
            if (_partitions.ContainsKey(id))
            {
                throw new StorageException(
                    StorageError.Failed,
                    $"storage: partition {id} already exists on this node"
                );
            }

            var batch = new RecordBatch();
            PutName(batch, id, number, offset);
            UnfinishedImports.Finish(batch, number);
            context.WriteOrThrow(batch, sync: true);
            return Add(id, number, offset, head);
        }
    }

    /// <summary>Deletes the data of an unfinished import.</summary>
    /// <exception cref="StorageException">The write failed.</exception>
    public void Abandon(uint number, bool wasVisible)
    {
        // Drop the partition's database files before deleting its key range. Dropping a file can
        // expose older records in other files, and the range deletion then removes them.
        MovedKeys.Drop(context.Keyspace, number, wasVisible);
        lock (_gate)
        {
            var batch = new RecordBatch();
            DeleteAll(batch, number);
            UnfinishedImports.Finish(batch, number);
            context.WriteOrThrow(batch, sync: false);
        }

        if (_inherited.BinarySearch(number) >= 0)
        {
            MovedKeys.Purge(context.Keyspace, number);
        }
    }

    /// <summary>Deletes a partition with all its data. Does nothing if it does not exist.</summary>
    /// <exception cref="StorageException">The write failed.</exception>
    public void Delete(PartitionId id)
    {
        if (Remove(id, DeleteAll) is { } partition)
        {
            MovedKeys.Drop(context.Keyspace, partition.Keys.Number, wasVisible: true);
        }
    }

    /// <summary>Turns a partition into an unfinished import with the same number.</summary>
    /// <exception cref="StorageException">The write failed.</exception>
    public void Hide(PartitionId id) => Remove(id, UnfinishedImports.Begin);

    private Partition? Remove(PartitionId id, Action<RecordBatch, uint> changeRecords)
    {
        Partition? partition;
        lock (_gate)
        {
            if (!_partitions.TryGetValue(id, out partition))
            {
                return null;
            }

            // Stop writing to the log in the shared database before deleting the local data.
            // Otherwise, a commit or a checkpoint could read the emptied partition and write wrong
            // data to that log.
            partition.Log?.Abandon();
            var batch = new RecordBatch();
            WriteName(batch.Delete(NameBytes(id)), id);
            changeRecords(batch, partition.Keys.Number);
            context.WriteOrThrow(batch, sync: true);
            _partitions.TryRemove(id, out _);
        }

        partition.MarkDeleted();
        return partition;
    }

    /// <summary>Rejects new partitions and waits until all partitions are idle.</summary>
    public async Task CloseAsync()
    {
        lock (_gate)
        {
            _closed = true;
        }

        foreach (var partition in _partitions.Values)
        {
            await partition.Sequencer.CloseAsync();
            partition.Progress.End();
            await (partition.Log?.CloseAsync() ?? Task.CompletedTask);
        }
    }

    /// <summary>
    /// Adds the deletion of all records with the given partition number to a batch. The batch also
    /// stores the last issued number, so that the deleted number is not issued again.
    /// </summary>
    private void DeleteAll(RecordBatch batch, uint number)
    {
        MovedKeys.DeleteAll(batch, number);
        (context.Issued with { Last = _lastNumber }).Write(batch);
    }

    /// <summary>
    /// Validates a partition id. Returns a rejected commit result if the id is invalid, otherwise
    /// null.
    /// </summary>
    public static CommitResult? Validate(PartitionId id) =>
        id.Number is < 0 or >= PartitionId.CountMax || id.App.Length == 0
            ? CommitResult.Rejected(
                CommitRejection.Malformed,
                $"storage: partition {id} is invalid; expected an app and a number from 0 to "
                    + $"{PartitionId.CountMax - 1}"
            )
            : null;

    private Partition? Create(PartitionId id, ref CommitResult refusal)
    {
        if (Validate(id) is { } malformed)
        {
            refusal = malformed;
            return null;
        }

        var number = _lastNumber + 1;
        var outcome = Register(id, number);
        if (!outcome.IsWritten)
        {
            refusal = new CommitResult(
                CommitStatus.Rejected,
                default,
                -1,
                outcome.Rejection,
                outcome.Reason
            );
            return null;
        }

        _lastNumber = number;
        return Add(id, number, offset: 0);
    }

    private Partition Add(PartitionId id, uint number, uint offset, LogHead? head = null)
    {
        var partition = new Partition(context, id, number, offset, head);
        if (_fences.IsFenced(id))
        {
            // A new partition has no running commits, so there is no need to wait.
            _ = partition.Sequencer.FenceAsync();
        }

        _highestId = Math.Max(_highestId, id.Number);
        _partitions[id] = partition;
        return partition;
    }

    private IEnumerable<Partition> OfShard(int shard) =>
        _partitions.Values.Where(partition => Shards.Holds(shard, partition.Id));

    private WriteOutcome Register(PartitionId id, uint number)
    {
        var batch = new RecordBatch();
        PutName(batch, id, number, offset: 0);
        if (
            context.BeginsRevisionsByTime
            && FirstRevision.After(context.Time.GetUtcNow()) is > 0 and var first
        )
        {
            var keys = new PartitionKeys(number);
            FirstRevision.Begin(batch, keys, first, FirstRevision.CreationTimeMs);
        }

        return context.Write(batch);
    }

    private static void PutName(RecordBatch batch, PartitionId id, uint number, uint offset)
    {
        var valueBytes = offset == 0 ? sizeof(uint) : 2 * sizeof(uint);
        WriteName(batch.Put(NameBytes(id), valueBytes, out var value), id);
        BinaryPrimitives.WriteUInt32LittleEndian(value, number);
        if (offset != 0)
        {
            BinaryPrimitives.WriteUInt32LittleEndian(value[sizeof(uint)..], offset);
        }
    }

    private static int NameBytes(PartitionId id) => HeadBytes + Encoding.UTF8.GetByteCount(id.App);

    private static void WriteName(Span<byte> key, PartitionId id)
    {
        var rest = new PartitionKeys(NodeNumber).Prefix(key, KeySpace.Meta);
        rest[0] = PartitionName;
        rest[1] = (byte)id.Number;
        Encoding.UTF8.GetBytes(id.App, rest[2..]);
    }
}
