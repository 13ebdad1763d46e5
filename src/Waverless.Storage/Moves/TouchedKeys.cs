using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Moves;

/// <summary>
/// Keys of a partition that were written since its export began. If there are too many, no more
/// keys are recorded and the export must start again. Thread-safe.
/// </summary>
internal sealed class TouchedKeys(int countMax)
{
    private readonly Lock _gate = new();
    private readonly HashSet<byte[]> _keys = new(SpanKeyComparer.Instance);
    private readonly Queue<(byte[] From, byte[] To)> _ranges = new();
    private bool _hasOverflowed;

    public bool HasOverflowed => Volatile.Read(ref _hasOverflowed);

    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _keys.Count + _ranges.Count;
            }
        }
    }

    /// <summary>Adds the keys and deleted ranges of a batch that was written.</summary>
    public void Add(RecordBatch batch)
    {
        lock (_gate)
        {
            var reader = batch.Read();
            while (!_hasOverflowed && reader.MoveNext())
            {
                if (reader.Kind == BatchTag.DeleteRange)
                {
                    _ranges.Enqueue((StripPrefix(reader.Key), StripPrefix(reader.Value)));
                }
                else
                {
                    _keys.Add(StripPrefix(reader.Key));
                }

                Volatile.Write(ref _hasOverflowed, _keys.Count + _ranges.Count > countMax);
            }
        }
    }

    /// <summary>Adds a key, given without the partition's number.</summary>
    public void Add(byte[] key)
    {
        lock (_gate)
        {
            _keys.Add(key);
        }
    }

    /// <summary>
    /// Removes and returns a deleted range. Null if there is none. Call this before
    /// <see cref="TakeKey"/>.
    /// </summary>
    public (byte[] From, byte[] To)? TakeRange()
    {
        lock (_gate)
        {
            return _ranges.TryDequeue(out var range) ? range : null;
        }
    }

    /// <summary>Removes and returns a key. Null if there is none.</summary>
    public byte[]? TakeKey()
    {
        lock (_gate)
        {
            foreach (var key in _keys)
            {
                _keys.Remove(key);
                return key;
            }

            return null;
        }
    }

    /// <summary>Returns a key without the partition's number.</summary>
    private static byte[] StripPrefix(ReadOnlySpan<byte> key) =>
        key[MovedKeys.NumberBytes..].ToArray();
}
