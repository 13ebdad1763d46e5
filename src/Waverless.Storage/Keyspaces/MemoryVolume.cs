using System.Collections.Immutable;

namespace Waverless.Storage.Keyspaces;

/// <summary>
/// Data of an in-memory keyspace: an immutable sorted set that each batch replaces.
/// </summary>
internal sealed class MemoryVolume
{
    private readonly Lock _writers = new();
    private volatile ImmutableSortedSet<MemoryRecord> _records;

    public MemoryVolume()
        : this(ImmutableSortedSet.Create(MemoryRecord.ByKey)) { }

    /// <summary>Creates a volume with the given records.</summary>
    public MemoryVolume(ImmutableSortedSet<MemoryRecord> records) => _records = records;

    /// <summary>Current records.</summary>
    public ImmutableSortedSet<MemoryRecord> Records => _records;

    /// <summary>Applies a batch atomically.</summary>
    public void Write(RecordBatch batch)
    {
        lock (_writers)
        {
            var next = _records.ToBuilder();
            var reader = batch.Read();
            while (reader.MoveNext())
            {
                var key = new MemoryRecord(reader.Key.ToArray(), []);
                if (reader.Kind == BatchTag.DeleteRange)
                {
                    RemoveRange(next, key, new MemoryRecord(reader.Value.ToArray(), []));
                    continue;
                }

                next.Remove(key);
                if (reader.Kind == BatchTag.Put)
                {
                    next.Add(key with { Value = reader.Value.ToArray() });
                }
            }

            _records = next.ToImmutable();
        }
    }

    /// <summary>
    /// Returns the index of the first record that does not sort before <paramref name="key"/>.
    /// </summary>
    public static int LowerBound(ImmutableSortedSet<MemoryRecord> records, MemoryRecord key)
    {
        var index = records.IndexOf(key);
        return index < 0 ? ~index : index;
    }

    private static void RemoveRange(
        ImmutableSortedSet<MemoryRecord>.Builder next,
        MemoryRecord from,
        MemoryRecord to
    )
    {
        var records = next.ToImmutable();
        var end = LowerBound(records, to);
        for (var i = LowerBound(records, from); i < end; i++)
        {
            next.Remove(records[i]);
        }
    }
}
