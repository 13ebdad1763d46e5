namespace Waverless.Invocations;

/// <summary>
/// Cancels a wait at the deadline of an invocation or when its caller disconnects.
/// </summary>
internal sealed class WaitBound : IDisposable
{
    private readonly CancellationTokenSource _timeout;
    private readonly CancellationTokenSource _either;

    private WaitBound(Deadline deadline, TimeProvider time, CancellationToken ct)
    {
        _timeout = new CancellationTokenSource(deadline.Remaining(time), time);
        _either = CancellationTokenSource.CreateLinkedTokenSource(ct, _timeout.Token);
    }

    public CancellationToken Token => _either.Token;

    public static WaitBound Of(Deadline deadline, TimeProvider time, CancellationToken ct) =>
        new(deadline, time, ct);

    public static WaitBound Of(in FunctionCall call, TimeProvider time) =>
        new(call.Invocation.Deadline, time, call.Cancellation);

    /// <summary>Cancels the wait immediately. Does nothing if the wait has ended.</summary>
    public void Cancel()
    {
        try
        {
            _either.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The wait has already ended, so there is nothing to cancel.
        }
    }

    public void Dispose()
    {
        _either.Dispose();
        _timeout.Dispose();
    }
}
