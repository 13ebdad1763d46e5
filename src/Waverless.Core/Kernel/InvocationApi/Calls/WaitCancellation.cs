namespace Waverless.Invocations;

/// <summary>
/// Cancels a wait at the deadline of an invocation or when its caller disconnects.
/// </summary>
internal sealed class WaitCancellation : IDisposable
{
    private readonly CancellationTokenSource _timeout;
    private readonly CancellationTokenSource _linked;

    private WaitCancellation(Deadline deadline, TimeProvider time, CancellationToken ct)
    {
        _timeout = new CancellationTokenSource(deadline.Remaining(time), time);
        _linked = CancellationTokenSource.CreateLinkedTokenSource(ct, _timeout.Token);
    }

    public CancellationToken Token => _linked.Token;

    public static WaitCancellation Of(Deadline deadline, TimeProvider time, CancellationToken ct) =>
        new(deadline, time, ct);

    /// <summary>Cancels the wait immediately. Does nothing if the wait has ended.</summary>
    public void Cancel()
    {
        try
        {
            _linked.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The wait has already ended, so there is nothing to cancel.
        }
    }

    public void Dispose()
    {
        _linked.Dispose();
        _timeout.Dispose();
    }
}
