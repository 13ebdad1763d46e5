namespace Waverless.Concurrency;

/// <summary>
/// Counts the users of a resource, so that the resource is not released while it is in use.
/// Thread-safe.
/// </summary>
internal sealed class InFlight
{
    private const long Closed = 1L << 62;

    private readonly TaskCompletionSource _drained = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    // Number of users. The Closed bit is set once the resource is closed.
    private long _state;

    /// <summary>Number of current users.</summary>
    public int Count => (int)(Volatile.Read(ref _state) & ~Closed);

    /// <summary>Whether the resource is closed and rejects new users.</summary>
    public bool IsClosed => Volatile.Read(ref _state) >= Closed;

    /// <summary>
    /// Counts one more user of the resource. Returns false if the resource is closed.
    /// </summary>
    public bool TryEnter()
    {
        if (Interlocked.Increment(ref _state) < Closed)
        {
            return true;
        }

        Exit();
        return false;
    }

    public void Exit()
    {
        if (Interlocked.Decrement(ref _state) == Closed)
        {
            _drained.TrySetResult();
        }
    }

    /// <summary>Closes the resource. Returns false if it is in use or already closed.</summary>
    public bool TryClose()
    {
        if (Interlocked.CompareExchange(ref _state, Closed, 0) != 0)
        {
            return false;
        }

        _drained.TrySetResult();
        return true;
    }

    /// <summary>
    /// Closes the resource and waits until it is no longer in use. Can be called more than once.
    /// </summary>
    /// <exception cref="OperationCanceledException">
    /// The token was cancelled during the wait.
    /// </exception>
    public Task CloseAsync(CancellationToken ct)
    {
        if (Interlocked.Or(ref _state, Closed) is 0 or Closed)
        {
            _drained.TrySetResult();
        }

        return _drained.Task.OrCancelledAsync(ct);
    }
}
