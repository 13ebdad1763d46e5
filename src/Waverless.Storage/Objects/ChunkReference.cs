using System.Buffers.Binary;
using Waverless.Binary;
using Waverless.Kv;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Objects;

/// <summary>The stored value of a chunk whose bytes are in an object. Part of the disk format.</summary>
/// <param name="Length">Size of the chunk. It comes first, so that a read of the header includes it.</param>
/// <param name="Offset">Position of the chunk in the object.</param>
/// <param name="Checksum">CRC-32C of the chunk.</param>
/// <param name="Object">The object.</param>
internal readonly record struct ChunkReference(
    int Length,
    int Offset,
    uint Checksum,
    ObjectId Object
)
{
    public const int Bytes = 12 + ObjectId.Bytes;

    public static ChunkReference Create(ObjectId id, int offset, ReadOnlySpan<byte> chunk) =>
        new(chunk.Length, offset, Crc32C.Of(chunk), id);

    public static ChunkReference Read(ReadOnlySpan<byte> from) =>
        from.Length == Bytes
            ? new(
                BinaryPrimitives.ReadInt32LittleEndian(from),
                BinaryPrimitives.ReadInt32LittleEndian(from[4..]),
                BinaryPrimitives.ReadUInt32LittleEndian(from[8..]),
                ObjectId.Read(from[12..])
            )
            : throw new StorageException(
                StorageError.Corrupted,
                $"storage: a reference to an object has {from.Length} bytes; expected {Bytes}"
            );

    /// <summary>Returns the reference in a stored value. Null for any other value.</summary>
    public static ChunkReference? In(ReadOnlySpan<byte> stored) =>
        StoredValue.IsReference(stored) ? Read(StoredValue.Bytes(stored)) : null;

    /// <summary>Returns the reference of a chunk and its revision. Null if the chunk has none.</summary>
    public static (ChunkReference Chunk, ulong Revision)? Find(
        IKeyspaceView view,
        PartitionKeys keys,
        ReadOnlySpan<byte> chunk
    )
    {
        Span<byte> full = stackalloc byte[PartitionKeys.PrefixBytes + chunk.Length];
        keys.Value(full, KeyArea.System, chunk);
        using var stored = view.Pin(full);
        return stored.IsFound && In(stored.Bytes) is { } found
            ? (found, StoredValue.Revision(stored.Bytes))
            : null;
    }

    /// <summary>Returns whether a chunk refers to an object.</summary>
    public static bool Exists(IKeyspaceView view, PartitionKeys keys, ObjectId id)
    {
        var blob = id.Blob.ToByteArray();
        for (long number = id.First; number <= id.Last; number++)
        {
            if (Find(view, keys, BlobKeys.Chunk(blob, (uint)number))?.Chunk.Object == id)
            {
                return true;
            }
        }

        return false;
    }

    public byte[] Encode()
    {
        var bytes = new byte[Bytes];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, Length);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(4), Offset);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(8), Checksum);
        Object.Encode().CopyTo(bytes, 12);
        return bytes;
    }
}
