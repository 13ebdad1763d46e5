using System.Buffers;
using System.Buffers.Binary;
using System.Net.Sockets;
using Google.Protobuf;
using Waverless.Processes.Wire;

namespace Waverless.Processes.Connections;

/// <summary>
/// Writes frames to a socket. Frames that are added during a send are sent together by the same
/// thread, so that many small frames need only one write. Thread-safe.
/// </summary>
internal sealed class FrameWriter(Socket socket, FrameLimits limits, Action<string> broken)
{
    private readonly Lock _gate = new();
    private ArrayBufferWriter<byte> _filling = new();
    private ArrayBufferWriter<byte> _sending = new();
    private TaskCompletionSource? _flushed;
    private bool _isSending;
    private bool _isBroken;

    // Number of tasks that called ExpectWriter and have not called OnWriterResumed yet.
    private int _expected;

    /// <summary>Number of queued bytes that have not been passed to the socket yet.</summary>
    public int WaitingBytes
    {
        get
        {
            lock (_gate)
            {
                return _filling.WrittenCount;
            }
        }
    }

    /// <summary>
    /// Queues a frame for sending. The frame is dropped if the connection has ended.
    /// </summary>
    /// <param name="frame">Frame to send. It is serialized before the method returns.</param>
    /// <param name="isOneOfMany">
    /// True to delay sending so that several frames can share one write. The frame is sent after
    /// queued thread-pool work and the tasks registered with <see cref="ExpectWriter"/> have run.
    /// </param>
    /// <returns>False if the frame exceeds the maximum length and was not sent.</returns>
    public bool Write(Frame frame, bool isOneOfMany = false)
    {
        var length = frame.CalculateSize();
        Span<byte> header = stackalloc byte[FrameLimits.PrefixBytes];
        BinaryPrimitives.WriteUInt32BigEndian(header, (uint)length);
        return Write(header, frame, length, isOneOfMany);
    }

    /// <summary>
    /// Queues a frame that consists of the given header and a body of <paramref name="length"/> bytes.
    /// </summary>
    public bool Write(ReadOnlySpan<byte> header, IMessage body, int length, bool isOneOfMany)
    {
        if (length > limits.FrameBytesMax)
        {
            return false;
        }

        lock (_gate)
        {
            if (_isBroken)
            {
                return true;
            }

            if (_filling.WrittenCount + (long)length > limits.UnreadBytesMax)
            {
                _isBroken = true;
            }
            else
            {
                Append(header, body, length);
                if (_isSending || (isOneOfMany && Volatile.Read(ref _expected) > 0))
                {
                    return true;
                }

                _isSending = true;
            }
        }

        if (_isBroken)
        {
            broken($"The peer left more than {limits.UnreadBytesMax} bytes unread.");
        }
        else if (isOneOfMany)
        {
            SendSoon();
        }
        else
        {
            _ = SendAsync();
        }

        return true;
    }

    /// <summary>
    /// Registers a task that is likely to write a frame soon. Frames written with
    /// <c>isOneOfMany</c> are delayed until the task calls <see cref="OnWriterResumed"/>. Each call to
    /// <see cref="ExpectWriter"/> must be paired with one call to <see cref="OnWriterResumed"/>.
    /// </summary>
    public void ExpectWriter() => Interlocked.Increment(ref _expected);

    /// <summary>
    /// Signals that a task registered with <see cref="ExpectWriter"/> has resumed. When all registered
    /// tasks have resumed, the queued frames are sent.
    /// </summary>
    public void OnWriterResumed()
    {
        if (Interlocked.Decrement(ref _expected) <= 0)
        {
            SendWaiting();
        }
    }

    /// <summary>
    /// Returns a task that completes when all queued frames have been sent or the connection has
    /// ended.
    /// </summary>
    public Task FlushAsync()
    {
        SendWaiting();
        lock (_gate)
        {
            if (!_isSending || _isBroken)
            {
                return Task.CompletedTask;
            }

            _flushed ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            return _flushed.Task;
        }
    }

    private void Append(ReadOnlySpan<byte> header, IMessage body, int length)
    {
        var whole = header.Length + length;
        var span = _filling.GetSpan(whole)[..whole];
        header.CopyTo(span);
        body.WriteTo(span[header.Length..]);
        _filling.Advance(whole);
    }

    /// <summary>Starts sending the frames that were held back by <see cref="ExpectWriter"/>.</summary>
    private void SendWaiting()
    {
        lock (_gate)
        {
            if (_isSending || _isBroken || _filling.WrittenCount == 0)
            {
                return;
            }

            _isSending = true;
        }

        SendSoon();
    }

    private void SendSoon() =>
        ThreadPool.UnsafeQueueUserWorkItem(
            static writer => _ = writer.SendAsync(),
            this,
            preferLocal: false
        );

    private async Task SendAsync()
    {
        try
        {
            while (TakeFilled())
            {
                var rest = _sending.WrittenMemory;
                while (rest.Length > 0)
                {
                    rest = rest[await socket.SendAsync(rest, SocketFlags.None)..];
                }
            }
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            lock (_gate)
            {
                _isBroken = true;
                _flushed?.TrySetResult();
            }

            broken($"The connection failed: {e.Message}.");
        }
    }

    private bool TakeFilled()
    {
        lock (_gate)
        {
            // Release the buffer after a large frame, because the next frames are usually small.
            _sending = _sending.Capacity > 1 << 20 ? new() : _sending;
            _sending.ResetWrittenCount();
            (_filling, _sending) = (_sending, _filling);
            _isSending = _sending.WrittenCount > 0;
            if (!_isSending)
            {
                _flushed?.TrySetResult();
                _flushed = null;
            }

            return _isSending;
        }
    }
}
