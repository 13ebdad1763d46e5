using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Locks;

/// <summary>
/// Requests locks from other nodes. The node that owns the key's partition decides which invocation
/// holds the lock. Thread-safe.
/// </summary>
internal interface IRemoteLocks
{
    /// <summary>Returns whether this node owns the partition.</summary>
    bool IsLocal(PartitionId partition);

    /// <summary>
    /// Waits until the node that owns the partition has granted the lock and stored its record.
    /// Returns false if this node has become the owner of the partition in the meantime.
    /// </summary>
    /// <exception cref="OperationCanceledException">
    /// The token was cancelled. The request was withdrawn.
    /// </exception>
    /// <exception cref="InvocationRefusedException">
    /// The lock is not available.
    /// </exception>
    ValueTask<bool> AcquireAsync(LockHolder holder, CancellationToken ct);

    /// <summary>
    /// Renews the lease of a lock. Returns whether the lock is still held, or null if this is
    /// unknown.
    /// </summary>
    ValueTask<bool?> RenewAsync(LockHolder holder);

    /// <summary>
    /// Releases a lock. If the request does not reach the other node, the lock is released when its
    /// lease expires.
    /// </summary>
    /// <param name="holder">Holder of the lock.</param>
    /// <param name="recordIsGone">
    /// Whether the holder's own commit has already deleted the lock record.
    /// </param>
    ValueTask ReleaseAsync(LockHolder holder, bool recordIsGone);

    /// <summary>
    /// Finds deadlocks between functions on several nodes. Returns the invocations on this node that
    /// must stop waiting, each with a description of its deadlock.
    /// </summary>
    /// <param name="readOwn">
    /// Returns the functions that wait for locks in the partitions that this node owns.
    /// </param>
    Task<List<(InvocationRef Waiter, string Deadlock)>> FindDeadlocksAsync(
        Func<List<LockWait>> readOwn
    );
}
