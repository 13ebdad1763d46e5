using Waverless.Locks;

namespace Waverless.Cluster.Locking;

/// <summary>
/// Another node's request for a lock. The request either holds the lock or waits for it.
/// </summary>
internal sealed class RemoteLockRequest(LockHolder holder, long now)
{
    public LockHolder Holder => holder;

    /// <summary>Timestamp at which the other node last asked for this lock.</summary>
    public long Asked { get; set; } = now;

    /// <summary>
    /// Completes with true when the lock is held and recorded, or with false if this node does not
    /// own the partition any more.
    /// </summary>
    public Task<bool> Taken { get; set; } = null!;
}
