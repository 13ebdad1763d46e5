using System.Buffers;
using System.Collections.Concurrent;
using Waverless.Messaging;
using Waverless.Transport.Peers;
using Waverless.Transport.Protocol;
using Waverless.Transport.Wires;

namespace Waverless.Transport.Lanes;

/// <summary>Sends requests on a channel and receives their replies. Thread-safe.</summary>
internal sealed class RequestLane : IFrameSink
{
    /// <summary>
    /// Writes are batched if more than this number of requests are pending, because more requests
    /// are then likely to follow.
    /// </summary>
    private const int UnbatchedMax = 1;
    private const int PooledMax = 1024;

    private readonly Link _link;
    private readonly WireChannel _channel;
    private readonly LaneWriter _writer;
    private readonly PendingRequests _pending = new();
    private readonly ConcurrentQueue<PendingRequest> _pool = new();
    private int _pooledCount;

    public RequestLane(Link link, WireChannel channel)
    {
        _link = link;
        _channel = channel;
        _writer = new LaneWriter(channel, link.Fail);
    }

    public int Count => _pending.Count;

    public long QueuedBytes => _writer.QueuedBytes;

    /// <summary>
    /// Starts reading from and writing to the channel. When the channel ends, the whole link fails.
    /// </summary>
    public void Start()
    {
        _writer.Start();
        _ = _link.ReadAsync(_channel, this);
    }

    /// <summary>
    /// Sends a request. The caller must have added it to the link's request count.
    /// </summary>
    public ValueTask<TransportReply> SendAsync(
        in TransportMessage message,
        TimeSpan timeout,
        CancellationToken ct
    )
    {
        var request = Rent();
        var node = _link.Node;
        request.Deadline = node.DeadlineAfter(timeout);
        request.StartedAt = node.Metrics.IsTimingEnabled ? node.Now : 0;
        if (!_pending.TryAdd(request))
        {
            _link.Requests.Leave();
            return ValueTask.FromResult(new TransportReply(_link.Lost(mayHaveBegun: false)));
        }

        var reply = request.Reply;
        var header = new RequestHeader(
            request.Id,
            message.Kind,
            (uint)Math.Min(uint.MaxValue, Math.Ceiling(timeout.TotalMilliseconds)),
            message.Trace
        );
        Span<byte> bytes = stackalloc byte[FramePrefix.HeaderBytesMax];
        _writer.Append(FrameType.Request, bytes[..header.Write(bytes)], message.Body);
        request.CancelOn(ct);
        _writer.Flush(isUrgent: _pending.Count <= UnbatchedMax);
        return reply;
    }

    /// <summary>Cancels a request and notifies the other node.</summary>
    public void Cancel(ulong id)
    {
        if (_pending.Take(id) is { } request)
        {
            SendNumber(FrameType.Cancel, id);
            Complete(
                request,
                new TransportReply(
                    _link.Error(TransportErrorCode.Cancelled, "the call was cancelled")
                )
            );
        }
    }

    public void Ping(ulong nonce) => SendNumber(FrameType.Ping, nonce);

    /// <summary>Fails all requests that have timed out.</summary>
    public void FailExpired(long now, List<PendingRequest> expired)
    {
        expired.Clear();
        _pending.TakeExpired(now, expired);
        foreach (var request in expired)
        {
            SendNumber(FrameType.Cancel, request.Id);
            Complete(
                request,
                new TransportReply(
                    _link.Error(TransportErrorCode.TimedOut, "no reply within the timeout")
                )
            );
        }
    }

    /// <summary>
    /// Closes the channel and fails all pending requests. Their handlers on the other node may
    /// already have run.
    /// </summary>
    public void Close(TransportError error)
    {
        _writer.Close();
        _channel.Abort(error.Code);
        // These requests have been sent and may have been handled, even if this node closed the
        // link.
        var lost = error.MayHaveBegun ? error : _link.Lost(mayHaveBegun: true);
        foreach (var request in _pending.Close())
        {
            Complete(request, new TransportReply(lost));
        }
    }

    public void SendFrame(FrameType type, ReadOnlySpan<byte> header)
    {
        _writer.Append(type, header, default);
        _writer.Flush(isUrgent: true);
    }

    void IFrameSink.OnReceived() => _link.OnReceived();

    ValueTask IFrameSink.OnFrameAsync(Frame frame)
    {
        switch (frame.Type)
        {
            case FrameType.Reply when ReplyHeader.TryRead(frame.Header.Span, out var header):
                OnReply(header, frame.Body.Span);
                break;
            case FrameType.Pong when NumberHeader.TryRead(frame.Header.Span, out _):
                break;
            case FrameType.Goodbye:
                throw new WireException(
                    TransportErrorCode.ConnectionLost,
                    "the node closed the connection"
                );
            default:
                throw new WireException(
                    TransportErrorCode.Malformed,
                    $"a frame of type {frame.Type} was not expected, or its header cannot be read"
                );
        }

        return ValueTask.CompletedTask;
    }

    ValueTask IFrameSink.OnIdleAsync() => ValueTask.CompletedTask;

    /// <summary>Puts a request object back into the pool after its reply was read.</summary>
    internal void Return(PendingRequest request)
    {
        if (Interlocked.Increment(ref _pooledCount) <= PooledMax)
        {
            _pool.Enqueue(request);
        }
        else
        {
            Interlocked.Decrement(ref _pooledCount);
        }
    }

    private PendingRequest Rent()
    {
        if (!_pool.TryDequeue(out var request))
        {
            return new PendingRequest(this);
        }

        Interlocked.Decrement(ref _pooledCount);
        return request;
    }

    private void OnReply(in ReplyHeader header, ReadOnlySpan<byte> body)
    {
        if (_pending.Take(header.Id) is not { } request)
        {
            return;
        }

        if (header.Code != 0)
        {
            var error = _link.ErrorAt(
                (TransportErrorCode)header.Code,
                header.At,
                header.Message ?? "no reason was given"
            );
            Complete(request, new TransportReply(error));
            return;
        }

        var copy = PooledBody.Copy(body);
        Complete(
            request,
            copy is null
                ? new TransportReply(default(ReadOnlySequence<byte>))
                : new(copy.Sequence, copy)
        );
    }

    private void Complete(PendingRequest request, in TransportReply reply)
    {
        _link.Requests.Leave();
        if (request.StartedAt != 0)
        {
            var after = _link.Node.Since(request.StartedAt);
            _link.Node.Metrics.RequestCompleted(
                reply.Error?.Code ?? TransportErrorCode.None,
                after
            );
        }

        request.Complete(reply);
    }

    private void SendNumber(FrameType type, ulong number)
    {
        Span<byte> header = stackalloc byte[NumberHeader.BytesMax];
        SendFrame(type, header[..NumberHeader.Write(header, number)]);
    }
}
