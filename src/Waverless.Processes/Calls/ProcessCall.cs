using Waverless.Processes.Connections;
using Waverless.Processes.Wire;

namespace Waverless.Processes.Calls;

/// <summary>A call that a process is executing. Thread-safe.</summary>
/// <param name="id">Id of the call in the protocol.</param>
/// <param name="requests">Requests of the function during the call.</param>
/// <param name="connection">Connection to the process.</param>
/// <param name="isAsked">Whether the node waits for <see cref="Response"/>.</param>
internal sealed class ProcessCall(
    ulong id,
    RequestQueue requests,
    ProcessConnection connection,
    bool isAsked
)
{
    // Continuations run on other threads, because the thread that sets the response also reads the
    // frames of all other calls.
    private readonly TaskCompletionSource<Result> _response = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    // Set to 1 when the response arrives, and reset to 0 when the waiting caller resumes.
    private int _hasResponse;
    private CancellationToken _retired;

    public ulong Id => id;

    public RequestQueue Requests => requests;

    /// <summary>Whether the function was asked to stop. Its result is then ignored.</summary>
    public bool IsCancelled { get; private set; }

    /// <summary>
    /// Whether the function was asked to stop and its app version has been replaced by a new
    /// deployment.
    /// </summary>
    public bool IsOrphaned => IsCancelled && _retired.IsCancellationRequested;

    /// <summary>
    /// Result that the process returned. The task fails with <see cref="ConnectionLostException"/>
    /// if the connection ends, and is cancelled if the call is interrupted.
    /// </summary>
    public Task<Result> Response => _response.Task;

    /// <summary>Sets the response. Later responses are ignored.</summary>
    public void Complete(Result result)
    {
        // Notify the connection that the caller will probably send another frame soon. Do this before
        // setting the response, because the caller can resume immediately afterwards.
        if (isAsked && Interlocked.Exchange(ref _hasResponse, 1) == 0)
        {
            connection.ExpectWriter();
        }

        if (!_response.TrySetResult(result))
        {
            NotifyResumed();
        }
    }

    /// <summary>
    /// Notifies the connection that the caller has resumed after awaiting <see cref="Response"/>.
    /// Does nothing if the response has not arrived, or if the connection was already notified.
    /// </summary>
    public void NotifyResumed()
    {
        if (Interlocked.Exchange(ref _hasResponse, 0) == 1)
        {
            connection.OnWriterResumed();
        }
    }

    /// <summary>
    /// Asks the process to stop the function. The call continues until the process responds. Returns
    /// false if the process does not support cancellation.
    /// </summary>
    /// <param name="retired">Cancelled when another version of the app is deployed.</param>
    public bool TryCancel(CancellationToken retired)
    {
        // IsCancelled is set before the cancel frame is sent, so that the function's response to the
        // cancellation is not treated as its result. A result that has already arrived remains valid.
        (_retired, IsCancelled) = (retired, !Response.IsCompleted);
        return connection.Send(new Frame { Id = id, Cancel = new Cancel() });
    }

    /// <summary>Cancels the call on the node and sends the process a request to stop it.</summary>
    public void Interrupt(CancellationToken ct)
    {
        // The task is cancelled before the process is notified, so that the function's response to the
        // cancellation is not treated as its result.
        _response.TrySetCanceled(ct);
        connection.Send(new Frame { Id = id, Cancel = new Cancel() });
    }

    public void Fail(ConnectionLostException reason) => _response.TrySetException(reason);
}
