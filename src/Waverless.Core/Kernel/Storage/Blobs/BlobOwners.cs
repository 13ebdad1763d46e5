namespace Waverless.Kv;

/// <summary>Tracks which keys may have blobs. Thread-safe.</summary>
/// <remarks>
/// A write to such a key may leave a blob unused, so the write starts a garbage collection in the
/// partition. Not every key with a blob is tracked. A blob of an untracked key waits for the next
/// collection, which runs at the latest when the node restarts.
/// </remarks>
internal sealed class BlobOwners
{
    /// <summary>Maximum number of tracked blobs, which limits the memory use.</summary>
    /// <remarks>Replaced blobs of other keys are deleted at the next startup.</remarks>
    public const int KeysMax = 100_000;

    private readonly Lock _lock = new();
    private readonly Dictionary<(PartitionId, KvKey), HashSet<KvKey>> _blobs = [];
    private readonly Dictionary<(PartitionId, KvKey Blob), KvKey> _keys = [];
    private volatile bool _any;

    /// <summary>Starts tracking a blob of a key, in place of the blob's earlier key.</summary>
    public void Track(PartitionId partition, KvKey key, KvKey blob)
    {
        lock (_lock)
        {
            if (_keys.TryGetValue((partition, blob), out var earlier))
            {
                Untrack(partition, earlier, blob);
            }

            if (_keys.Count >= KeysMax)
            {
                return;
            }

            key = new KvKey(key.Span.ToArray());
            blob = new KvKey(blob.Span.ToArray());
            if (!_blobs.TryGetValue((partition, key), out var blobs))
            {
                _blobs[(partition, key)] = blobs = [];
            }

            blobs.Add(blob);
            _keys[(partition, blob)] = key;
            _any = true;
        }
    }

    /// <summary>Stops tracking a blob of a key.</summary>
    public void Untrack(PartitionId partition, KvKey key, KvKey blob)
    {
        lock (_lock)
        {
            if (!_blobs.TryGetValue((partition, key), out var blobs) || !blobs.Remove(blob))
            {
                return;
            }

            _keys.Remove((partition, blob));
            if (blobs.Count == 0)
            {
                _blobs.Remove((partition, key));
            }
        }
    }

    /// <summary>Returns whether a commit changes a key that may have a blob.</summary>
    public bool AreTouchedBy(Commit commit, PartitionId partition)
    {
        if (!_any || commit.MutationCount == 0)
        {
            return false;
        }

        var reader = commit.Read();
        while (reader.TryRead(out var o))
        {
            if (o.ChangesData && IsTracked(partition, o.Key))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Stops tracking the blobs of a partition whose data was deleted.</summary>
    public void RemoveAll(PartitionId partition)
    {
        lock (_lock)
        {
            foreach (var (key, blobs) in _blobs.Where(item => item.Key.Item1 == partition).ToList())
            {
                foreach (var blob in blobs)
                {
                    _keys.Remove((partition, blob));
                }

                _blobs.Remove(key);
            }
        }
    }

    private bool IsTracked(PartitionId partition, ReadOnlySpan<byte> key)
    {
        lock (_lock)
        {
            return _blobs.ContainsKey((partition, new KvKey(key.ToArray())));
        }
    }
}
