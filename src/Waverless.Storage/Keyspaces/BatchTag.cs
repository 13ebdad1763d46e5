namespace Waverless.Storage.Keyspaces;

/// <summary>
/// Kinds of records in a batch. The values are the tags of RocksDB's write batch format.
/// </summary>
internal enum BatchTag : byte
{
    /// <summary>Deletes a key.</summary>
    Delete = 0,

    /// <summary>Writes a key and its value.</summary>
    Put = 1,

    /// <summary>
    /// Deletes all keys from the record's key (inclusive) to its value (exclusive).
    /// </summary>
    DeleteRange = 15,
}
