namespace Waverless.Kv;

/// <summary>Type of a blob record in the system area.</summary>
internal enum BlobRecord
{
    /// <summary>The record does not belong to a blob.</summary>
    None,

    /// <summary>A chunk of the blob's content.</summary>
    Chunk,

    /// <summary>A record that contains the key for which the blob was written.</summary>
    Owner,

    /// <summary>Marks the blob for deletion.</summary>
    Doomed,
}
