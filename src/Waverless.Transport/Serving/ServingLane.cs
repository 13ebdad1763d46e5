using System.Diagnostics.CodeAnalysis;
using Waverless.Messaging;
using Waverless.Transport.Diagnostics;
using Waverless.Transport.Lanes;
using Waverless.Transport.Protocol;
using Waverless.Transport.Wires;

namespace Waverless.Transport.Serving;

/// <summary>Receives requests on a channel and sends their replies. Thread-safe.</summary>
internal sealed class ServingLane : IFrameSink
{
    private const int PooledMax = 256;

    /// <summary>
    /// A reply may be batched if at least this many other requests are running. With fewer running
    /// requests, the reply is written immediately.
    /// </summary>
    private const int UnbatchedMax = 1;

    private readonly Lock _gate = new();
    private readonly Dictionary<ulong, ServedRequest> _running = [];
    private readonly Stack<ServedRequest> _pool = new();
    private readonly Session _session;
    private readonly LaneWriter _writer;
    private bool _isClosed;

    public ServingLane(Session session, WireChannel channel)
    {
        _session = session;
        _writer = new LaneWriter(channel, session.Fail);
    }

    public void Start() => _writer.Start();

    /// <summary>Cancels all requests that have timed out.</summary>
    public void CancelExpired(long now)
    {
        lock (_gate)
        {
            foreach (var request in _running.Values)
            {
                if (request.Deadline <= now)
                {
                    request.HasExpired |= !request.IsCancelled;
                    Cancel(request);
                }
            }
        }
    }

    public void Close(TransportErrorCode code)
    {
        _writer.Close();
        lock (_gate)
        {
            _isClosed = true;
            foreach (var request in _running.Values)
            {
                Cancel(request);
            }
        }
    }

    void IFrameSink.OnReceived() => _session.OnReceived();

    ValueTask IFrameSink.OnFrameAsync(Frame frame)
    {
        switch (frame.Type)
        {
            case FrameType.Request when RequestHeader.TryRead(frame.Header.Span, out var header):
                OnRequest(header, frame.Body);
                break;
            case FrameType.Cancel when NumberHeader.TryRead(frame.Header.Span, out var id):
                OnCancel(id);
                break;
            case FrameType.Ping when NumberHeader.TryRead(frame.Header.Span, out _):
                _writer.Append(FrameType.Pong, frame.Header.Span, default);
                break;
            case FrameType.Goodbye:
                _session.OnGoodbye();
                break;
            default:
                throw new WireException(
                    TransportErrorCode.Malformed,
                    $"a frame of type {frame.Type} was not expected, or its header cannot be read"
                );
        }

        return ValueTask.CompletedTask;
    }

    /// <summary>
    /// Writes the collected replies, and waits if the other node reads too slowly.
    /// </summary>
    ValueTask IFrameSink.OnIdleAsync()
    {
        _writer.Flush(isUrgent: true);
        return _writer.WaitForRoomAsync(_session.Node.Limits.PeerQueueBytesMax, _session.Stopping);
    }

    /// <summary>Sends the reply of a handler that completed asynchronously.</summary>
    internal void OnCompleted(ServedRequest request)
    {
        lock (_gate)
        {
            _running.Remove(request.Id);
        }

        try
        {
            SendReply(request.Id, request.TakeReply());
        }
        catch (Exception e)
        {
            SendFailure(request, e);
        }

        Finish(request);
        _writer.Flush(isUrgent: _running.Count < UnbatchedMax);
    }

    [SuppressMessage(
        "Usage",
        "VSTHRD002:Avoid problematic synchronous waits",
        Justification = "The handler has already completed."
    )]
    private void OnRequest(in RequestHeader header, ReadOnlyMemory<byte> body)
    {
        if (!_session.Requests.TryEnter())
        {
            var reason =
                $"node {_session.Node.Id} is processing {_session.Requests.Count} requests from this node, "
                + "and its limit is reached";
            _session.Node.Metrics.ReceiveRejected(TransportErrorCode.Overloaded);
            SendError(header.Id, TransportErrorCode.Overloaded, reason);
            return;
        }

        var node = _session.Node;
        var timeout = TimeSpan.FromMilliseconds(header.TimeoutMs);
        var request = Rent();
        var copy = _session.Handler.ReadsRequestsAtOnce ? null : PooledBody.Copy(body.Span);
        request.Begin(header.Id, header.Kind, node.DeadlineAfter(timeout), copy);
        var message = new TransportMessage(
            header.Kind,
            copy?.Sequence ?? new(body),
            timeout,
            header.Trace
        );
        try
        {
            var reply = _session.Handler.OnRequestAsync(_session.Peer, message, request.Token);
            if (!reply.IsCompleted)
            {
                lock (_gate)
                {
                    _running.Add(request.Id, request);
                    // Close has missed this request, and an ended session checks no timeouts.
                    if (_isClosed)
                    {
                        Cancel(request);
                    }
                }

                request.Await(reply);
                return;
            }

            SendReply(request.Id, reply.GetAwaiter().GetResult());
        }
        catch (Exception e)
        {
            SendFailure(request, e);
        }

        Finish(request);
    }

    private void OnCancel(ulong id)
    {
        lock (_gate)
        {
            if (_running.TryGetValue(id, out var request))
            {
                Cancel(request);
            }
        }
    }

    private static void Cancel(ServedRequest request)
    {
        if (!request.IsCancelled)
        {
            request.IsCancelled = true;
            request.Cancel();
        }
    }

    private void SendReply(ulong id, TransportReply reply)
    {
        if (reply.Error is { } error)
        {
            SendError(id, error.Code, error.Message, error.At.Value);
        }
        else if (reply.Body.Length > _session.MessageBytesMax)
        {
            SendError(
                id,
                TransportErrorCode.HandlerFailed,
                $"the reply has {reply.Body.Length} bytes, "
                    + $"expected at most {_session.MessageBytesMax}"
            );
        }
        else
        {
            Span<byte> header = stackalloc byte[NumberHeader.BytesMax];
            var length = new ReplyHeader(id, 0, 0, null).Write(header);
            _writer.Append(FrameType.Reply, header[..length], reply.Body);
        }

        reply.Dispose();
    }

    private void SendFailure(ServedRequest request, Exception e)
    {
        if (e is OperationCanceledException && request.IsCancelled)
        {
            var code = request.HasExpired
                ? TransportErrorCode.TimedOut
                : TransportErrorCode.Cancelled;
            SendError(request.Id, code, "the handler was cancelled");
            return;
        }

        Log.HandlerFailed(_session.Node.Logger, e, request.Kind, _session.Peer);
        SendError(
            request.Id,
            TransportErrorCode.HandlerFailed,
            $"the handler for messages of kind {request.Kind} failed: {e.GetType().Name}"
        );
    }

    private void SendError(ulong id, TransportErrorCode code, string reason, uint at = 0)
    {
        Span<byte> header = stackalloc byte[FramePrefix.HeaderBytesMax];
        at = at == 0 ? _session.Node.Id.Value : at;
        var length = new ReplyHeader(id, (uint)code, at, reason).Write(header);
        _writer.Append(FrameType.Reply, header[..length], default);
    }

    private ServedRequest Rent()
    {
        lock (_gate)
        {
            return _pool.TryPop(out var request) ? request : new ServedRequest(this);
        }
    }

    private void Finish(ServedRequest request)
    {
        _session.Requests.Leave();
        if (request.TryReset())
        {
            lock (_gate)
            {
                if (_pool.Count < PooledMax)
                {
                    _pool.Push(request);
                }
            }
        }
    }
}
