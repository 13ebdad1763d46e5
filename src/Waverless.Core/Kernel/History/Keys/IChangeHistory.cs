using Waverless.Kv;

namespace Waverless.History;

/// <summary>A storage engine that can return past changes of a key from its change log.</summary>
internal interface IChangeHistory
{
    /// <summary>
    /// Returns changes of a key, newest first. The method searches the change log of the whole
    /// partition, so it is too slow for normal reads.
    /// </summary>
    /// <exception cref="StorageException">The store is closed or has failed.</exception>
    KeyChanges ReadChanges(PartitionId p, ReadOnlyMemory<byte> key, in ChangeQuery query);
}
