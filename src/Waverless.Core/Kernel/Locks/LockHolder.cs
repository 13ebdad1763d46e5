using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Locks;

/// <summary>A holder of a lock, or a request that waits for it.</summary>
/// <param name="name">Name of the lock.</param>
/// <param name="mode">Whether the lock is exclusive or shared with other readers.</param>
/// <param name="lease">
/// Duration after which the lock expires. Null if the lease is renewed until the lock is released.
/// </param>
internal sealed class LockHolder(LockName name, LockMode mode, TimeSpan? lease = null)
{
    private TaskCompletionSource _granted = NewGrantSource();
    private volatile bool _isLost;
    private int _isEnded;

    public LockName Name => name;

    public LockMode Mode => mode;

    /// <summary>
    /// Strand that requested the lock. Null if the request came from host code or another node.
    /// </summary>
    public IStrand? Owner { get; set; }

    /// <summary>
    /// Function on another node that requested the lock. Null if there is none.
    /// </summary>
    public string? RequestedBy { get; set; }

    /// <summary>
    /// Call chain of a remote request: the invocation that requested the lock, plus its waiting
    /// callers. Null if the request did not come from an invocation on another node.
    /// </summary>
    public IReadOnlyList<InvocationRef>? RemoteChain { get; set; }

    /// <summary>Number that the lock table has assigned to the request.</summary>
    public ulong Number { get; set; }

    /// <summary>
    /// Function that holds the lock, as reported by another node. Null if unknown.
    /// </summary>
    public string? HeldBy { get; set; }

    public TimeSpan? Lease => lease;

    /// <summary>
    /// Number that identifies the request on the requesting node. 0 if the request was not sent to another
    /// node.
    /// </summary>
    public ulong RequestId { get; set; }

    /// <summary>Whether another node owns the partition of the lock.</summary>
    public bool IsRemote { get; set; }

    /// <summary>Whether the lock was granted by another node and has been released.</summary>
    public bool IsEnded => Volatile.Read(ref _isEnded) != 0;

    /// <summary>Task that completes when the lock is granted.</summary>
    public Task Granted => _granted.Task;

    /// <summary>
    /// Entry in the lock's queue. Null after the lock was released. Access is synchronized by the lock
    /// table.
    /// </summary>
    public LinkedListNode<LockHolder>? Node { get; set; }

    /// <summary>Key of the lock record. Empty if the record has not been written yet.</summary>
    public byte[] Record { get; set; } = [];

    /// <summary>Fencing token: the revision at which the lock was taken.</summary>
    public Revision Token { get; set; }

    /// <summary>Time at which the lease expires, in Unix milliseconds.</summary>
    public long DeadlineMs { get; set; }

    /// <summary>
    /// Whether the lock was lost because its lease expired before it was released.
    /// </summary>
    public bool IsLost => _isLost;

    /// <summary>Called when the lock is lost.</summary>
    public Action? OnLost { get; set; }

    /// <summary>
    /// Returns the invocation that requested the lock and the callers that are waiting for that
    /// invocation. Empty if host code requested the lock.
    /// </summary>
    /// <param name="bootId">Boot id of this node.</param>
    public IReadOnlyList<InvocationRef> ChainOf(ulong bootId) =>
        Owner?.CallChain(bootId) ?? RemoteChain ?? [];

    public void Grant() => _granted.TrySetResult();

    /// <summary>Cancels the request if the lock was not granted yet.</summary>
    public void Cancel() => _granted.TrySetCanceled();

    /// <summary>Resets the request, so that it can wait in another queue.</summary>
    public void Reset() => _granted = NewGrantSource();

    /// <summary>
    /// Marks the lock as released. Used for locks that were granted by another node. Returns false if
    /// the lock was already marked.
    /// </summary>
    public bool TryEnd() => Interlocked.Exchange(ref _isEnded, 1) == 0;

    private static TaskCompletionSource NewGrantSource() =>
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void MarkLost()
    {
        _isLost = true;
        OnLost?.Invoke();
    }
}
