using Waverless.Kv;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Objects;

/// <summary>Adds the records that follow from a changed chunk to the batch of its commit.</summary>
internal sealed class ReferenceWriter(PartitionKeys keys, OldValues old, RecordBatch batch)
{
    private const int OwnerBytesMax = 4096;

    private ICommitObjects? _objects;
    private ObjectId _lastFreed;

    public void Begin(Commit commit)
    {
        _objects = commit.Objects;
        _lastFreed = default;
    }

    /// <summary>Writes a reference in place of a chunk. Returns false if the chunk has no object.</summary>
    public bool TryPut(ReadOnlySpan<byte> chunk, ulong revision)
    {
        if (_objects?.FindReference(chunk) is not { } reference)
        {
            return false;
        }

        Put(chunk, reference, revision, isReference: true);
        var id = ChunkReference.Read(reference).Object;
        if (id.IsInBucket && BlobKeys.NumberOf(chunk) == id.First)
        {
            var intent = UnusedObject.KeyOf(id);
            keys.Value(
                batch.Delete(PartitionKeys.PrefixBytes + intent.Length),
                KeyArea.System,
                intent
            );
            keys.Prefix(batch.Put(PartitionKeys.PrefixBytes, 0, out _), KeySpace.Objects);
        }

        return true;
    }

    /// <summary>Reports the object of a chunk that is replaced or deleted, if it has one.</summary>
    public void Free(ReadOnlySpan<byte> chunk, ulong revision)
    {
        if (!old.TryGet(KeyArea.System, chunk, out var found) || !found.IsReference)
        {
            return;
        }

        var reference = old.Read(KeyArea.System, chunk, ChunkReference.Bytes);
        var id = ChunkReference.Read(reference).Object;
        if (id == _lastFreed)
        {
            return;
        }

        _lastFreed = id;
        var blob = id.Blob.ToByteArray();
        var owner =
            old.Read(KeyArea.System, BlobKeys.Owner(blob), OwnerBytesMax)
            ?? old.Read(KeyArea.System, BlobKeys.DeletionMark(blob), OwnerBytesMax)
            ?? [];
        if (id.IsInBucket)
        {
            var value = UnusedObject.ValueOf(old.StoreTimeMs, owner);
            Put(UnusedObject.KeyOf(id), value, revision, isReference: false);
        }
        else
        {
            _objects?.OnFreed(reference, owner);
        }
    }

    private void Put(ReadOnlySpan<byte> name, byte[] value, ulong revision, bool isReference)
    {
        var key = batch.Put(
            PartitionKeys.PrefixBytes + name.Length,
            StoredValue.HeaderBytes(0) + value.Length,
            out var stored
        );
        keys.Value(key, KeyArea.System, name);
        value.CopyTo(StoredValue.WriteHeader(stored, revision, deadlineMs: 0, isReference));
    }
}
