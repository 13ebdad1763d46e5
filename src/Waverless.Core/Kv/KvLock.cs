using Waverless.Concurrency;
using Waverless.Locks;

namespace Waverless.Kv;

/// <summary>
/// A lock that host code holds. The lock ends when it is disposed, when its lease expires or when
/// the node restarts. A batch with <see cref="KvBatch.RequireLock"/> takes effect only while the
/// lock is held. Thread-safe.
/// </summary>
public sealed class KvLock : IAsyncDisposable
{
    private readonly LockLeases _leases;
    private readonly CancellationTokenSource _lost = new();

    internal KvLock(LockLeases leases, LockHolder holder)
    {
        _leases = leases;
        Holder = holder;
        holder.OnLost = _lost.Cancel;
        if (holder.IsLost)
        {
            _lost.Cancel();
        }
    }

    /// <summary>The locked key.</summary>
    public KvKey Key => Holder.Name.Key;

    /// <summary>Whether the lock is exclusive or shared with other readers.</summary>
    public LockMode Mode => Holder.Mode;

    /// <summary>
    /// Fencing token, which increases with each new holder of the lock. An external system can
    /// reject requests of a former holder by comparing the token with the highest one that it has
    /// received.
    /// </summary>
    public Revision Token => Holder.Token;

    /// <summary>Cancelled if the lock is lost before it is disposed.</summary>
    public CancellationToken Lost => _lost.Token;

    internal LockHolder Holder { get; }

    /// <summary>Releases the lock.</summary>
    public ValueTask DisposeAsync()
    {
        using var outside = CallerContext.Suspend();
        return _leases.ReleaseAsync(Holder);
    }
}
