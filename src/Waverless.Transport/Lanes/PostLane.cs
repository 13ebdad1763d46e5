using Waverless.Messaging;
using Waverless.Transport.Peers;
using Waverless.Transport.Protocol;
using Waverless.Transport.Wires;

namespace Waverless.Transport.Lanes;

/// <summary>
/// Sends one-way messages. They have a separate channel, so that a slow receiver does not delay
/// requests.
/// </summary>
internal sealed class PostLane : IFrameSink
{
    private readonly Link _link;
    private readonly WireChannel _channel;
    private readonly LaneWriter _writer;
    private readonly TaskCompletionSource _confirmed = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private bool _isReleased;

    public PostLane(Link link, WireChannel channel)
    {
        (_link, _channel) = (link, channel);
        _writer = new LaneWriter(channel, link.Fail);
    }

    /// <summary>Starts the channel.</summary>
    /// <param name="isHeld">Whether messages stay in the queue until <see cref="Release"/>.</param>
    public void Start(bool isHeld)
    {
        if (!isHeld)
        {
            Release();
        }

        _ = _link.ReadAsync(_channel, this);
    }

    /// <summary>Starts sending. Only the first call has an effect.</summary>
    public void Release()
    {
        if (!Interlocked.Exchange(ref _isReleased, true))
        {
            _writer.Start();
        }
    }

    /// <summary>
    /// Completes when the other node has handled all earlier messages. Call this at most once, and only
    /// if <see cref="Link.IsPeerDual"/> is true, because version 1.0 rejects the ping.
    /// </summary>
    public Task ConfirmAsync()
    {
        _writer.Append(FrameType.Ping, default, default);
        _writer.Flush(isUrgent: false);
        return _confirmed.Task;
    }

    public async ValueTask<TransportError?> PostAsync(
        TransportMessage message,
        CancellationToken ct
    )
    {
        var room = _link.Node.Limits.PeerQueueBytesMax;
        await _writer.WaitForRoomAsync(room, ct);
        if (!Append(message))
        {
            return _link.Lost(mayHaveBegun: false);
        }

        _writer.Flush(isUrgent: false);
        return null;
    }

    public void Close(TransportErrorCode code)
    {
        _writer.Close();
        _channel.Abort(code);
    }

    void IFrameSink.OnReceived() => _link.OnReceived();

    ValueTask IFrameSink.OnFrameAsync(Frame frame) =>
        frame.Type == FrameType.Pong && _confirmed.TrySetResult()
            ? ValueTask.CompletedTask
            : throw new WireException(
                TransportErrorCode.Malformed,
                $"unexpected frame {frame.Type} on a channel for one-way messages"
            );

    ValueTask IFrameSink.OnIdleAsync() => ValueTask.CompletedTask;

    private bool Append(in TransportMessage message)
    {
        var header = new RequestHeader(0, message.Kind, 0, message.Trace);
        Span<byte> bytes = stackalloc byte[FramePrefix.HeaderBytesMax];
        return _writer.Append(FrameType.Post, bytes[..header.Write(bytes)], message.Body);
    }
}
