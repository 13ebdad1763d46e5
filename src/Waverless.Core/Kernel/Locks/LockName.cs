using Waverless.Kv;

namespace Waverless.Locks;

/// <summary>The name of a lock: a key in a partition.</summary>
/// <param name="Partition">Partition of the key. The lock is stored in the same partition.</param>
/// <param name="Key">
/// Locked key. Must own its memory, because the name outlives the request.
/// </param>
internal readonly record struct LockName(PartitionId Partition, KvKey Key);
