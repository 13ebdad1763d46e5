namespace Waverless.Messaging.Memory;

/// <summary>
/// The receiving node's state for one request in the in-memory network. Hold the network's lock while
/// using this object.
/// </summary>
internal sealed class ServedRequest(MemoryTransport at, PendingRequest request) : IDisposable
{
    private readonly CancellationTokenSource _cancellation = new();
    private volatile bool _isDone;

    public MemoryTransport Receiver => at;

    public PendingRequest Request => request;

    public CancellationToken Token => _cancellation.Token;

    public void Dispose()
    {
        _isDone = true;
        _cancellation.Dispose();
    }

    /// <summary>
    /// Cancels the request's handler. The cancellation runs on the scheduler of the receiving node, so
    /// it does not run if that node has crashed.
    /// </summary>
    public void Cancel()
    {
        if (!_isDone)
        {
            at.Start(CancelOnReceiver);
        }
    }

    private Task CancelOnReceiver()
    {
        if (!_isDone)
        {
            // CancelAsync would run the callbacks on the thread pool and not on the node's
            // scheduler.
            _cancellation.Cancel();
        }

        return Task.CompletedTask;
    }
}
