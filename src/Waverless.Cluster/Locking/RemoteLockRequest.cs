using Waverless.Locks;

namespace Waverless.Cluster.Locking;

/// <summary>A lock, or a place in its queue, that another node has requested.</summary>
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
