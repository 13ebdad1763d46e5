using System.Buffers.Binary;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Apply;

/// <summary>Storage used by the keys and blobs of a partition.</summary>
/// <param name="Keys">Number of the app's keys.</param>
/// <param name="Bytes">
/// Total size in bytes of keys, values and blob chunks, before compression.
/// </param>
internal readonly record struct Usage(long Keys, long Bytes)
{
    private const int ValueBytes = 2 * sizeof(long);

    public static Usage operator +(Usage a, Usage b) => new(a.Keys + b.Keys, a.Bytes + b.Bytes);

    /// <summary>Describes how a change exceeds a quota. Null if it does not, or if nothing grows.</summary>
    public string? FindExcess(Usage change, Usage allowed)
    {
        var after = this + change;
        if (change.Keys > 0 && after.Keys > allowed.Keys)
        {
            return Describe($"{after.Keys} keys", allowed.Keys);
        }

        return change.Bytes > 0 && after.Bytes > allowed.Bytes
            ? Describe($"{after.Bytes} bytes", allowed.Bytes)
            : null;

        static string Describe(string amount, long max) =>
            $"would have {amount}, but its quota is {max}; delete data first";
    }

    /// <summary>
    /// Reads the stored usage of a partition. Returns null if usage is not tracked yet. Tracking
    /// starts with the first commit that has a quota. Every later commit updates the usage.
    /// </summary>
    public static Usage? Load(IKeyspaceView keyspace, PartitionKeys keys)
    {
        Span<byte> key = stackalloc byte[PartitionKeys.PrefixBytes];
        keys.Prefix(key, KeySpace.Usage);
        Span<byte> value = stackalloc byte[ValueBytes];
        return keyspace.Get(key, value) == ValueBytes ? Read(value) : null;
    }

    /// <summary>Decodes a stored usage record.</summary>
    public static Usage Read(ReadOnlySpan<byte> value) =>
        new(
            BinaryPrimitives.ReadInt64LittleEndian(value),
            BinaryPrimitives.ReadInt64LittleEndian(value[sizeof(long)..])
        );

    /// <summary>Computes the usage by scanning all records.</summary>
    public static Usage Count(IKeyspaceView keyspace, PartitionKeys keys)
    {
        var usage = default(Usage);
        foreach (var space in (ReadOnlySpan<KeySpace>)[KeySpace.Values, KeySpace.Records])
        {
            using var cursor = KeyspaceScan.Open(keyspace, keys, space);
            while (cursor.MoveNext())
            {
                usage = usage.With(space, cursor.Key[PartitionKeys.PrefixBytes..], cursor.Value);
            }
        }

        return usage;
    }

    /// <summary>
    /// Returns the usage after adding a stored record. Only app values and blob chunks are counted.
    /// </summary>
    public Usage With(KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored)
    {
        var bytes = key.Length + StoredValue.Length(stored, stored.Length);
        return space switch
        {
            KeySpace.Values => new Usage(Keys + 1, Bytes + bytes),
            KeySpace.Records when Kv.BlobKeys.IsChunk(key) => this with { Bytes = Bytes + bytes },
            _ => this,
        };
    }

    /// <summary>Adds the usage record to a batch.</summary>
    public void Write(RecordBatch batch, PartitionKeys keys)
    {
        keys.Prefix(
            batch.Put(PartitionKeys.PrefixBytes, ValueBytes, out var value),
            KeySpace.Usage
        );
        BinaryPrimitives.WriteInt64LittleEndian(value, Keys);
        BinaryPrimitives.WriteInt64LittleEndian(value[sizeof(long)..], Bytes);
    }
}
