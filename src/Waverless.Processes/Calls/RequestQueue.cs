using System.Diagnostics.CodeAnalysis;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Outputs;
using Waverless.Processes.Connections;
using Waverless.Processes.Wire;

namespace Waverless.Processes.Calls;

/// <summary>
/// Executes the requests of a running function one at a time, because <see cref="IInvocationHost"/>
/// requires this. Rejects requests after the call has ended. Thread-safe.
/// </summary>
internal sealed class RequestQueue(string app, IInvocationHost host, ProcessConnection connection)
{
    private readonly Lock _gate = new();

    // The first request in the list is being executed. Most calls send no requests, so the list is
    // created on demand.
    private List<PendingRequest>? _requests;
    private List<(InvocationStatus Status, FailureCode Code)>? _rejections;
    private TaskCompletionSource? _idle;
    private Refusal? _lateRefusal;
    private bool _isClosed;

    /// <summary>Delay of the last call that was throttled. Null if there is none.</summary>
    public Throttle? Throttle { get; private set; }

    /// <summary>
    /// Finds the latest request that was rejected with the protocol status <paramref name="status"/>.
    /// Returns the original <see cref="InvocationStatus"/> of the rejection, or null if there is
    /// none.
    /// </summary>
    public (InvocationStatus Status, FailureCode Code)? FindRejection(Status status)
    {
        lock (_gate)
        {
            var index = _rejections?.FindLastIndex(refusal =>
                StatusMap.ToWire(refusal.Status) == status
            );
            return index >= 0 ? _rejections![index.Value] : null;
        }
    }

    /// <summary>
    /// Adds a request. Its reply is sent when the requests before it have been executed.
    /// </summary>
    public void Add(Frame frame)
    {
        var request = new PendingRequest(frame);
        switch (Enqueue(request))
        {
            case true:
                _ = ServeAsync(request);
                break;
            case null:
                request.Dispose();
                connection.Respond(frame, CreateRejection(Status.Cancelled, "The call has ended."));
                break;
            default:
                // Another request is running. ServeAsync executes the new request later.
                break;
        }
    }

    /// <summary>Passes an item on at once, so that the end of the call cannot cancel it.</summary>
    public void AppendOutput(string text)
    {
        lock (_gate)
        {
            try
            {
                if (!_isClosed)
                {
                    host.AppendOutput(text);
                }
            }
            catch (InvocationRefusedException)
            {
                // The output keeps the error, and fails the attempt.
            }
        }
    }

    /// <summary>Cancels a request. Has no effect if the request has already completed.</summary>
    public void Cancel(ulong id)
    {
        lock (_gate)
        {
            _requests?.Find(request => request.Frame.Id == id)?.Cancel();
        }
    }

    /// <summary>
    /// Cancels all requests and rejects new ones. The task completes when no request is running.
    /// </summary>
    public Task CloseAsync() => CloseAsync(keepsWrites: false);

    /// <summary>
    /// Closes the queue of a function that has returned, but executes the writes that it has not awaited.
    /// </summary>
    /// <returns>The refusal of such a write. Null if there is none.</returns>
    public async ValueTask<Refusal?> FinishWritesAsync()
    {
        await CloseAsync(keepsWrites: true);
        return _lateRefusal;
    }

    private Task CloseAsync(bool keepsWrites)
    {
        lock (_gate)
        {
            _isClosed = true;
            if (_requests is null or { Count: 0 })
            {
                return Task.CompletedTask;
            }

            _idle ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            // Cancel in reverse order. A cancelled request can end synchronously and start the next
            // request, which must already be cancelled by then.
            for (var last = _requests.Count - 1; last >= 0; last--)
            {
                if (!keepsWrites || !_requests[last].IsWrite)
                {
                    _requests[last].Cancel();
                }
            }

            return _idle.Task;
        }
    }

    /// <summary>
    /// Adds a request. Returns true if the caller must execute the request, false if another
    /// request is running, and null if the call has ended.
    /// </summary>
    private bool? Enqueue(PendingRequest request)
    {
        lock (_gate)
        {
            if (_isClosed)
            {
                return null;
            }

            (_requests ??= []).Add(request);
            return _requests.Count == 1;
        }
    }

    private async Task ServeAsync(PendingRequest first)
    {
        if (first.Frame.BodyCase is not (Frame.BodyOneofCase.Get or Frame.BodyOneofCase.Log))
        {
            // The current thread reads the connection for all calls to the process and must not be
            // delayed. Requests that may take more than a few microseconds run on another thread.
            await Task.Yield();
        }

        for (var request = first; request is not null; request = Next(request))
        {
            try
            {
                var reply = await ExecuteAsync(request);
                if (
                    Volatile.Read(ref _isClosed)
                    && request is { IsWrite: true, Token.IsCancellationRequested: false }
                )
                {
                    _lateRefusal ??= reply?.Refusal;
                }

                connection.Respond(request.Frame, reply);
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                // The process would otherwise wait forever for the response.
                connection.Abort($"The node could not respond to a request: {e.Message}");
            }
        }
    }

    private PendingRequest? Next(PendingRequest done)
    {
        lock (_gate)
        {
            done.Dispose();
            _requests!.RemoveAt(0);
            if (_requests.Count > 0)
            {
                return _requests[0];
            }

            _idle?.TrySetResult();
            return null;
        }
    }

    [SuppressMessage(
        "Design",
        "CA1031",
        Justification = "The call waits until all requests are answered."
    )]
    private async ValueTask<Frame?> ExecuteAsync(PendingRequest request)
    {
        try
        {
            request.Token.ThrowIfCancellationRequested();
            return await HostRequests.HandleAsync(request.Frame, app, host, request.Token);
        }
        catch (InvocationRefusedException e)
        {
            Throttle = e.Throttle ?? Throttle;
            RecordRejection(e.Status, e.Code);
            return CreateRejection(StatusMap.ToWire(e.Status), e.Message);
        }
        catch (Exception e) when (e is ArgumentException or FormatException or OverflowException)
        {
            return CreateRejection(Status.BadPayload, e.Message);
        }
        catch (OperationCanceledException)
        {
            return CreateRejection(
                Status.Cancelled,
                "The request was cancelled, or its call has ended."
            );
        }
        catch (Exception e)
        {
            return CreateRejection(Status.Failed, e.Message);
        }
    }

    private void RecordRejection(InvocationStatus refusal, FailureCode code = FailureCode.None)
    {
        lock (_gate)
        {
            _rejections ??= [];
            _rejections.Remove((refusal, code));
            _rejections.Add((refusal, code));
        }
    }

    private static Frame CreateRejection(Status status, string error) =>
        new()
        {
            Refusal = new Refusal { Status = status, Error = error },
        };
}

/// <summary>A function's request that has not completed yet and can be cancelled.</summary>
internal sealed class PendingRequest(Frame frame) : IDisposable
{
    private readonly CancellationTokenSource _ending = new();

    public Frame Frame => frame;

    public bool IsWrite => frame.BodyCase == Frame.BodyOneofCase.Commit;

    public CancellationToken Token => _ending.Token;

    public void Cancel() => _ending.Cancel();

    public void Dispose() => _ending.Dispose();
}
