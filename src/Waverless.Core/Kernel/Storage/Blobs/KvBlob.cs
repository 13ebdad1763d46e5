namespace Waverless.Kv;

/// <summary>
/// A complete blob that is not visible yet. <see cref="KvBatch.SetBlob(KvBlob)"/> sets it as the
/// value of its key. The blob can be used until its writer is disposed.
/// </summary>
public sealed class KvBlob
{
    internal KvBlob(KvKey key, BlobDescriptor descriptor)
    {
        Key = key;
        Descriptor = descriptor;
    }

    /// <summary>Key that the blob was written for.</summary>
    public KvKey Key { get; }

    /// <summary>Length of the blob in bytes.</summary>
    public long Length => Descriptor.Length;

    internal BlobDescriptor Descriptor { get; }

    /// <summary>The key with the prefix of its tenant. Null if the key is stored as it is.</summary>
    internal KvKey? PrefixedKey { get; init; }

    /// <summary>Whether a commit of the blob has been attempted.</summary>
    internal bool WasSubmitted { get; set; }

    internal void DemandStoredAs(KvKey stored)
    {
        if (stored != PrefixedKey)
        {
            throw new InvalidOperationException(
                $"The blob '{Key}' was written for another tenant. Commit it in the same TenantScope."
            );
        }
    }
}
