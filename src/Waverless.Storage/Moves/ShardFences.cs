using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Storage.Engine;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Moves;

/// <summary>
/// The fenced shards, which accept no commits. The list is stored on disk, so that after a crash
/// the node does not accept commits for a shard that has moved to another node. Not thread-safe.
/// </summary>
internal sealed class ShardFences(EngineContext context)
{
    private readonly HashSet<int> _shards = [];

    public IReadOnlyCollection<int> All => [.. _shards.Order()];

    /// <summary>Loads the fenced shards from the store.</summary>
    public static ShardFences Load(EngineContext context)
    {
        var fences = new ShardFences(context);
        var bits = NodeRecord.Read(context.Keyspace, NodeRecord.Fences) ?? [];
        for (var shard = 0; shard < Math.Min(Shards.Count, bits.Length * 8); shard++)
        {
            if ((bits[shard / 8] & (1 << (shard % 8))) != 0)
            {
                fences._shards.Add(shard);
            }
        }

        return fences;
    }

    /// <summary>Returns whether a partition belongs to a fenced shard.</summary>
    public bool IsFenced(PartitionId id) =>
        _shards.Count > 0 && Shards.CanMove(id) && _shards.Contains(Shards.Of(id));

    /// <summary>Fences or unfences a shard. The change is written to disk first.</summary>
    /// <exception cref="StorageException">The write failed.</exception>
    public void Set(int shard, bool isFenced)
    {
        if (_shards.Contains(shard) == isFenced)
        {
            return;
        }

        var bits = new byte[Shards.Count / 8];
        foreach (var other in _shards.Where(other => other != shard))
        {
            bits[other / 8] |= (byte)(1 << (other % 8));
        }

        if (isFenced)
        {
            bits[shard / 8] |= (byte)(1 << (shard % 8));
        }

        var batch = new RecordBatch();
        NodeRecord.Put(batch, NodeRecord.Fences, bits);
        context.WriteOrThrow(batch, sync: true);
        _ = isFenced ? _shards.Add(shard) : _shards.Remove(shard);
    }
}
