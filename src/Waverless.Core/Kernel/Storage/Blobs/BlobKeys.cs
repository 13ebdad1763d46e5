using System.Buffers.Binary;

namespace Waverless.Kv;

/// <summary>
/// Creates and parses the keys of blob records in the system area. The key of a chunk consists of
/// <c>blob/c/</c>, the blob id and the chunk number. The key of an owner record consists of
/// <c>blob/o/</c> and the blob id. The key of a record that marks a blob for deletion consists of
/// <c>blob/x/</c> and the blob id. The prefixes are part of the disk format.
/// </summary>
internal static class BlobKeys
{
    /// <summary>Size of a blob id in bytes.</summary>
    public const int IdBytes = 16;

    public static ReadOnlySpan<byte> ChunkPrefix => "blob/c/"u8;

    private static ReadOnlySpan<byte> DeletionPrefix => "blob/x/"u8;

    private static ReadOnlySpan<byte> OwnerPrefix => "blob/o/"u8;

    /// <summary>Returns whether a record of the system area is a chunk of a blob.</summary>
    public static bool IsChunk(ReadOnlySpan<byte> key) => key.StartsWith(ChunkPrefix);

    /// <summary>Returns the number of a chunk of content. Null for headers and other records.</summary>
    public static uint? NumberOf(ReadOnlySpan<byte> key) =>
        key.Length == ChunkPrefix.Length + IdBytes + sizeof(uint)
        && IsChunk(key)
        && BinaryPrimitives.ReadUInt32BigEndian(key[^sizeof(uint)..])
            is < uint.MaxValue
                and var number
            ? number
            : null;

    /// <summary>Returns the key of a chunk.</summary>
    public static byte[] Chunk(ReadOnlySpan<byte> id, uint number)
    {
        var key = new byte[ChunkPrefix.Length + IdBytes + sizeof(uint)];
        ChunkPrefix.CopyTo(key);
        id.CopyTo(key.AsSpan(ChunkPrefix.Length));
        BinaryPrimitives.WriteUInt32BigEndian(key.AsSpan(ChunkPrefix.Length + IdBytes), number);
        return key;
    }

    /// <summary>
    /// Returns the key of a blob's <see cref="BlobHeaders"/>. The headers are stored as a chunk, so
    /// that they are deleted and counted together with the other chunks. They use the highest chunk
    /// number, which no blob's content reaches.
    /// </summary>
    public static byte[] Headers(ReadOnlySpan<byte> id) => Chunk(id, uint.MaxValue);

    /// <summary>Returns the range of all chunks of a blob, including its headers.</summary>
    public static KvRange Chunks(ReadOnlySpan<byte> id) =>
        KvRange.Prefix(new KvKey((byte[])[.. ChunkPrefix, .. id]));

    /// <summary>
    /// Returns the key of a blob's owner record, which contains the key that the blob was written
    /// for.
    /// </summary>
    public static byte[] Owner(ReadOnlySpan<byte> id) => [.. OwnerPrefix, .. id];

    /// <summary>
    /// Returns the key of the record that marks a blob for deletion. The record contains the blob's key, or
    /// is empty.
    /// </summary>
    public static byte[] DeletionMark(ReadOnlySpan<byte> id) => [.. DeletionPrefix, .. id];

    /// <summary>Returns the range of all owner records.</summary>
    public static KvRange Owners() => KvRange.Prefix(new KvKey(OwnerPrefix.ToArray()));

    /// <summary>Returns the range of all records that mark a blob for deletion.</summary>
    public static KvRange DeletionMarks() => KvRange.Prefix(new KvKey(DeletionPrefix.ToArray()));

    /// <summary>
    /// Returns the type of a system record, or <c>None</c> if the record does not belong to a blob.
    /// </summary>
    public static BlobRecord KindOf(ReadOnlySpan<byte> key) =>
        key.Length < OwnerPrefix.Length + IdBytes ? BlobRecord.None
        : key.StartsWith(ChunkPrefix) ? BlobRecord.Chunk
        : key.StartsWith(OwnerPrefix) ? BlobRecord.Owner
        : key.StartsWith(DeletionPrefix) ? BlobRecord.Doomed
        : BlobRecord.None;

    /// <summary>Returns the id of the blob that a record belongs to.</summary>
    public static KvKey IdOf(ReadOnlySpan<byte> record) =>
        new(record.Slice(OwnerPrefix.Length, IdBytes).ToArray());
}
