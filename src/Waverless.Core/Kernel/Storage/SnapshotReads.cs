using System.Buffers;

namespace Waverless.Kv;

/// <summary>Helper methods that read several keys in one call.</summary>
internal static class SnapshotReads
{
    /// <summary>
    /// Reads several keys, using one snapshot per partition. Returns the entries in the order of
    /// <paramref name="places"/>, with null for absent keys.
    /// </summary>
    /// <param name="engine">The store.</param>
    /// <param name="places">
    /// The keys to read. Each item has the caller's key, its partition, and the key as stored in
    /// that partition.
    /// </param>
    /// <param name="ct">Cancels the operation.</param>
    /// <param name="onRead">Called with the length of each value. Can throw to stop the reads.</param>
    /// <param name="meter">Counts the bytes from other nodes. Null if they are not counted.</param>
    public static async ValueTask<KvEntry?[]> ReadAsync(
        IStorageEngine engine,
        IReadOnlyList<(KvKey Key, PartitionId Partition, KvKey Local)> places,
        CancellationToken ct,
        Action<int>? onRead = null,
        IFetchMeter? meter = null
    )
    {
        var entries = new KvEntry?[places.Count];
        var indexes = Enumerable.Range(0, places.Count);
        foreach (var group in indexes.GroupBy(index => places[index].Partition))
        {
            for (var isRepeated = false; ; isRepeated = true)
            {
                using var snapshot = await engine.SnapshotAsync(
                    group.Key,
                    new() { Meter = meter },
                    ct
                );
                try
                {
                    foreach (var index in group)
                    {
                        var (key, _, local) = places[index];
                        entries[index] = await ReadAsync(
                            key,
                            into => snapshot.GetAsync(local, KeyArea.Data, into, ct),
                            entries[index] is null ? onRead : null
                        );
                    }

                    break;
                }
                catch (StorageException lost)
                    when (!isRepeated && lost.Error == StorageError.Unavailable)
                {
                    // The snapshot ends when its partition moves. The next one is at the new owner.
                }
            }
        }

        return entries;
    }

    /// <summary>Reads the keys one after the other.</summary>
    public static async ValueTask<IReadOnlyList<KvEntry?>> ReadEachAsync(
        IReadOnlyCollection<KvKey> keys,
        Func<KvKey, IBufferWriter<byte>, ValueTask<KvRead>> read,
        Action<int>? onRead = null
    )
    {
        ArgumentNullException.ThrowIfNull(keys);
        var entries = new List<KvEntry?>(keys.Count);
        foreach (var key in keys)
        {
            entries.Add(await ReadAsync(key, into => read(key, into), onRead));
        }

        return entries;
    }

    private static async ValueTask<KvEntry?> ReadAsync(
        KvKey key,
        Func<IBufferWriter<byte>, ValueTask<KvRead>> read,
        Action<int>? onRead
    )
    {
        var into = new ArrayBufferWriter<byte>();
        var found = await read(into);
        onRead?.Invoke(found.Length);
        return found.Found
            ? new KvEntry(key, into.WrittenMemory, found.Number, found.DeadlineMs)
            : null;
    }

    /// <summary>Reads several stored keys, and returns the entries under the keys that were given.</summary>
    public static async ValueTask<IReadOnlyList<KvEntry?>> ReadMappedAsync(
        IReadOnlyCollection<KvKey> keys,
        Func<KvKey, KvKey> toStored,
        Func<KvKey[], ValueTask<IReadOnlyList<KvEntry?>>> read
    )
    {
        ArgumentNullException.ThrowIfNull(keys);
        var entries = await read([.. keys.Select(toStored)]);
        return
        [
            .. entries.Zip(
                keys,
                (entry, key) => entry is { } found ? found with { Key = key } : entry
            ),
        ];
    }
}
