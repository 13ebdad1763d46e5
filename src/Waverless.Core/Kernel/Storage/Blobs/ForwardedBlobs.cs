namespace Waverless.Kv;

/// <summary>Describes how a commit of another node affects the blobs of this node.</summary>
/// <param name="AssignedBlob">
/// Id of the blob that becomes the value of a key. Null if there is none.
/// </param>
/// <param name="HasDeletionMark">Whether the commit marks a blob for deletion.</param>
internal readonly record struct ForwardedBlobs(KvKey? AssignedBlob, bool HasDeletionMark)
{
    /// <summary>
    /// Tracks the blob writes in a commit that another node has forwarded. Renews each blob's lease
    /// and records the blob's key. Call this method before the commit is applied.
    /// </summary>
    /// <param name="partition">Partition that the commit changes.</param>
    /// <param name="commit">The commit.</param>
    /// <param name="owners">Keys that may have blobs.</param>
    /// <param name="leases">
    /// Leases of the blobs that other nodes write. Null on a single node.
    /// </param>
    public static ForwardedBlobs Track(
        PartitionId partition,
        Commit commit,
        BlobOwners owners,
        BlobLeases? leases
    )
    {
        var found = default(ForwardedBlobs);
        if (leases is null || commit.SystemCount == 0)
        {
            return found;
        }

        var isWriting = false;
        var reader = commit.Read();
        while (reader.TryRead(out var operation))
        {
            if (!operation.Tag.HasArea() || operation.Area != KeyArea.System)
            {
                continue;
            }

            switch (BlobKeys.KindOf(operation.Key))
            {
                case BlobRecord.Chunk when operation.Tag == CommitTag.Put:
                    leases.Renew(partition, BlobKeys.IdOf(operation.Key));
                    break;
                case BlobRecord.Owner when operation.Tag == CommitTag.Put:
                    var id = BlobKeys.IdOf(operation.Key);
                    owners.Track(partition, new KvKey(operation.Value.ToArray()), id);
                    leases.Renew(partition, id);
                    isWriting = true;
                    break;
                case BlobRecord.Owner when operation.Tag == CommitTag.RequirePresent:
                    found = found with { AssignedBlob = BlobKeys.IdOf(operation.Key) };
                    break;
                case BlobRecord.Doomed when operation.Tag == CommitTag.Put:
                    found = found with { HasDeletionMark = true };
                    break;
                default:
                    break;
            }
        }

        return isWriting ? found with { AssignedBlob = null } : found;
    }
}
