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
    private readonly HashSet<PartitionId> _unknown = [];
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

    /// <summary>Sets whether any key of a partition may have a blob that is not tracked yet.</summary>
    public void SetUnknown(PartitionId partition, bool isUnknown)
    {
        lock (_lock)
        {
            if (isUnknown)
            {
                _unknown.Add(partition);
            }
            else
            {
                _unknown.Remove(partition);
            }

            _any = _unknown.Count > 0 || _blobs.Count > 0;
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

    /// <summary>Returns the keys that a commit changes and that may have blobs. Null for none.</summary>
    public TouchedBlobs? FindTouched(Commit commit, PartitionId partition)
    {
        if (!_any || commit.MutationCount == 0)
        {
            return null;
        }

        TouchedBlobs? touched = null;
        var reader = commit.Read();
        while (reader.TryRead(out var o))
        {
            if (o.ChangesData && IsTracked(partition, o.Key))
            {
                touched ??= new(partition, []);
                touched.Suspects.Add(new(new KvKey(o.Key.ToArray())));
            }
        }

        return touched;
    }

    /// <summary>Returns the tracked blobs of a key.</summary>
    public KvKey[] BlobsOf(PartitionId partition, KvKey key)
    {
        lock (_lock)
        {
            return [.. _blobs.GetValueOrDefault((partition, key)) ?? []];
        }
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
            return _unknown.Contains(partition)
                || _blobs.ContainsKey((partition, new KvKey(key.ToArray())));
        }
    }
}
