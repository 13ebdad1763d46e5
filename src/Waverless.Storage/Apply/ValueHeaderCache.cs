using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Waverless.Kv;

namespace Waverless.Storage.Apply;

/// <summary>
/// Caches the value headers that a partition's commits have recently checked. Not thread-safe.
/// </summary>
/// <remarks>
/// The cache always matches the store, because only commits change values. After a failed write, the
/// cache is discarded together with the <see cref="PartitionState"/>.
/// </remarks>
/// <param name="shared">Memory for the keys of all partitions.</param>
internal sealed class ValueHeaderCache(SharedBytes shared)
{
    /// <summary>
    /// Maximum number of cached keys. Adding a key to a full cache clears the cache first.
    /// </summary>
    public const int KeysMax = 4_096;

    /// <summary>Approximate size of an array's header and its entry, including unused entries.</summary>
    private const int OverheadBytes = 128;

    private readonly Dictionary<byte[], OldValue?> _values = new(SpanKeyComparer.Instance);
    private long _bytes;

    /// <summary>Number of keys.</summary>
    public int Count => _values.Count;

    /// <summary>
    /// Finds the cached header of a key's value. Returns false if the key is not cached. The header is
    /// null if the key has no value.
    /// </summary>
    public bool TryGet(ReadOnlySpan<byte> key, out OldValue? header) =>
        _values.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out header);

    /// <summary>Caches the header of a value that was read from the store.</summary>
    public void Add(ReadOnlySpan<byte> key, OldValue? header)
    {
        if (_values.Count == KeysMax)
        {
            _values.Clear();
            ReturnBytes();
        }

        if (!shared.TryTake(key.Length + OverheadBytes))
        {
            Clear();
            return;
        }

        _bytes += key.Length + OverheadBytes;
        _values.GetAlternateLookup<ReadOnlySpan<byte>>()[key] = header;
    }

    /// <summary>Removes all keys, and frees their memory.</summary>
    public void Clear()
    {
        _values.Clear();
        _values.TrimExcess();
        ReturnBytes();
    }

    /// <summary>Stops counting the cached keys as shared memory.</summary>
    public void ReturnBytes() => shared.Return(Interlocked.Exchange(ref _bytes, 0));

    /// <summary>
    /// Updates the cache with the changes of an accepted commit. Call this method only after all
    /// operations are applied, because the commit's events are computed from the old values.
    /// </summary>
    public void Apply(Commit commit, ulong revision)
    {
        if (_values.Count == 0 || commit.MutationCount == 0)
        {
            return;
        }

        var known = _values.GetAlternateLookup<ReadOnlySpan<byte>>();
        var reader = commit.Read();
        while (reader.TryRead(out var o))
        {
            if (!o.ChangesData)
            {
                continue;
            }

            ref var header = ref CollectionsMarshal.GetValueRefOrNullRef(known, o.Key);
            if (Unsafe.IsNullRef(ref header))
            {
                continue;
            }

            if (o.Tag is CommitTag.Put or CommitTag.PutUntil && !commit.IsRelocation)
            {
                var deadlineMs = o.Tag == CommitTag.Put ? 0 : o.DeadlineMs;
                header = new OldValue(revision, deadlineMs, o.Value.Length);
            }
            else
            {
                // Remove the key from the cache, because the result of this operation depends on the
                // previous value or the time.
                known.Remove(o.Key);
                _bytes -= o.Key.Length + OverheadBytes;
                shared.Return(o.Key.Length + OverheadBytes);
            }
        }
    }
}
