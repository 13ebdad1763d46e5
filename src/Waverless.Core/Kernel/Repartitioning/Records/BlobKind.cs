using Waverless.Kv;

namespace Waverless.Repartitioning;

/// <summary>The records of a blob, which follow the data key in its owner record.</summary>
/// <remarks>The blob of a large payload belongs to events, which take a copy along.</remarks>
internal sealed class BlobKind() : RecordKind("blob/", RecordExport.None, null), IMovableKind
{
    public override RecordClaim ClaimOf(RecordOwner owner, KvEntry record) =>
        new(
            BlobKeys.KindOf(record.Key.Span) == BlobRecord.Owner
                && owner.OwnsKey(record.Value.Span)
                && !PayloadKeys.IsOwner(record.Value.Span)
        );

    public override bool Erase(Commit commit, ReadOnlySpan<byte> key)
    {
        commit.Delete(key, KeyArea.System);
        commit.Put(BlobKeys.DeletionMark(BlobKeys.IdOf(key).Span), default, KeyArea.System);
        return false;
    }

    public async ValueTask<IEnumerable<Relocation>> PlaceAsync(
        RecordPlacement placement,
        KvKey key,
        KvEntry? entry
    )
    {
        if (BlobKeys.KindOf(key.Span) == BlobRecord.None)
        {
            return [];
        }

        var id = BlobKeys.IdOf(key.Span);
        if (entry is not null && BlobKeys.KindOf(key.Span) == BlobRecord.Doomed)
        {
            // The chunks are deleted here, so their copies would have no owner.
            var chunks = BlobKeys.Chunks(id.Span) with
            {
                IsKeysOnly = true,
            };
            return await placement
                .Store.AllAsync(placement.At, KeyArea.System, chunks)
                .Select(chunk => placement.To(placement.At, chunk.Key, null))
                .ToListAsync();
        }

        var owner = await placement.Store.GetRecordAsync(placement.At, BlobKeys.Owner(id.Span));
        return
        [
            placement.To(
                owner is { } found && !PayloadKeys.IsOwner(found.Value.Span)
                    ? placement.PartitionOf(found.Value.Span)
                    : placement.At,
                key,
                entry
            ),
        ];
    }
}
