using Waverless.Kv;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;
using Waverless.Storage.Objects;

namespace Waverless.Storage.Integrity;

/// <summary>Reads the chunks that a partition has in objects, and compares their checksums.</summary>
internal sealed class ObjectCheck(
    PartitionId id,
    PartitionKeys keys,
    IKeyspace keyspace,
    ObjectPlaces places,
    DefectList defects
) : IDisposable
{
    private readonly ChunkReader _reader = new(places, keys.Number);
    private byte[] _chunk = [];
    private ObjectId _lastDefect;

    /// <summary>Checks the next record. Returns the number of bytes that it has in an object.</summary>
    public int CheckRecord(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, CancellationToken ct)
    {
        if (
            key[PartitionKeys.PrefixBytes - 1] != (byte)KeySpace.Records
            || !ChunkRun.IsContent(key[PartitionKeys.PrefixBytes..])
            || value.Length < StoredValue.HeaderBytesMax
            || ChunkReference.In(value) is not { } chunk
            || chunk.Object == _lastDefect
        )
        {
            return 0;
        }

        try
        {
            _chunk = _chunk.Length < chunk.Length ? new byte[chunk.Length] : _chunk;
            ChunkReader.Wait(_reader.ReadAsync(chunk, _chunk.AsMemory(0, chunk.Length), ct));
        }
        catch (StorageException failure)
        {
            // The blob may have been deleted since the snapshot.
            _lastDefect = chunk.Object;
            if (ChunkReference.Exists(keyspace, keys, chunk.Object))
            {
                defects.Add(
                    $"{id}: the blob of key '{OwnerOf(chunk.Object)}' is unreadable: {failure.Message}"
                );
            }
        }

        return chunk.Length;
    }

    public void Dispose() => _reader.Dispose();

    private KvKey OwnerOf(ObjectId found)
    {
        var name = BlobKeys.Owner(found.Blob.ToByteArray());
        var key = new byte[PartitionKeys.PrefixBytes + name.Length];
        keys.Value(key, KeyArea.System, name);
        using var stored = keyspace.Pin(key);
        return stored.IsFound ? new KvKey(StoredValue.Bytes(stored.Bytes).ToArray()) : default;
    }
}
