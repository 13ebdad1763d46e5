namespace Waverless.Transactions;

/// <summary>
/// An atomic function's exclusive right to commit to a partition. Commits of other atomic functions
/// wait until this object is disposed. Dispose it before waiting for a lock, a function call or
/// anything else that may depend on another run.
/// </summary>
internal sealed class CommitRight(CommitRights rights, CommitRights.Waiter waiter) : IDisposable
{
    private int _ended;
    private ITimer? _timer;

    public bool IsHeld => Volatile.Read(ref _ended) == 0;

    /// <summary>Whether the runs have outlasted the right. Also works with a stopped clock.</summary>
    public bool HasExpired { get; private set; }

    public void EndAfter(TimeSpan duration, TimeProvider clock) =>
        _timer = clock.CreateTimer(
            _ =>
            {
                HasExpired = true;
                Dispose();
            },
            null,
            duration,
            Timeout.InfiniteTimeSpan
        );

    public void Dispose()
    {
        _timer?.Dispose();
        if (Interlocked.Exchange(ref _ended, 1) == 0)
        {
            rights.Leave(waiter);
        }
    }
}
