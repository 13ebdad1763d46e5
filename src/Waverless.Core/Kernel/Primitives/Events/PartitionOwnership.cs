namespace Waverless.Events;

/// <summary>
/// A period in which this node owns a partition and runs its events. When the period ends, running
/// events can no longer commit, because the next owner may have restarted them. Thread-safe.
/// </summary>
internal sealed class PartitionOwnership : IDisposable
{
    private readonly CancellationTokenSource _cancellation;
    private volatile bool _hasEnded;

    public PartitionOwnership(CancellationToken stopping)
    {
        _cancellation = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        Token = _cancellation.Token;
    }

    /// <summary>Whether this node's ownership of the partition has ended.</summary>
    public bool HasEnded => _hasEnded;

    /// <summary>
    /// Token of the running events. Cancelled when <see cref="Cancel"/> is called or the node stops.
    /// </summary>
    public CancellationToken Token { get; }

    /// <summary>
    /// Ends the ownership, so that events that started during it can no longer commit.
    /// </summary>
    public void End() => _hasEnded = true;

    /// <summary>Cancels the running events.</summary>
    public void Cancel() => _cancellation.Cancel();

    public void Dispose() => _cancellation.Dispose();
}
