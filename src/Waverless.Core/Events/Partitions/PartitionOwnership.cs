namespace Waverless.Events;

/// <summary>
/// A period in which this node owns a partition and runs its events. When the period ends, running
/// events can no longer commit, because the next owner may have restarted them. Thread-safe.
/// </summary>
internal sealed class PartitionOwnership : IDisposable
{
    private readonly CancellationTokenSource _over;
    private volatile bool _isOver;

    public PartitionOwnership(CancellationToken stopping)
    {
        _over = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        Ends = _over.Token;
    }

    /// <summary>Whether this node's ownership of the partition has ended.</summary>
    public bool IsOver => _isOver;

    /// <summary>
    /// Token of the running events. Cancelled when <see cref="Cancel"/> is called or the node stops.
    /// </summary>
    public CancellationToken Ends { get; }

    /// <summary>
    /// Ends the ownership, so that events that started during it can no longer commit.
    /// </summary>
    public void End() => _isOver = true;

    /// <summary>Cancels the running events.</summary>
    public void Cancel() => _over.Cancel();

    public void Dispose() => _over.Dispose();
}
