using System.Buffers;

namespace Waverless.Wasm.Outbound;

/// <summary>The body of a request. The function writes on one thread, and no method blocks.</summary>
/// <remarks>
/// A body that is finished before its request starts has a length and can follow redirects. Any other body
/// is streamed. If the request has failed or was answered early, further bytes are discarded, and
/// <see cref="OutboundExchange.Response"/> has the outcome.
/// </remarks>
internal sealed class OutboundBody(OutboundSession session)
{
    private readonly Lock _lock = new();
    private ArrayBufferWriter<byte> _pending = new();
    private TaskCompletionSource? _readable;
    private TaskCompletionSource? _writable;
    private long _written;
    private long? _length;
    private bool _isAttached;
    private bool _isFinished;
    private bool _isClosed;

    /// <summary>
    /// Completes when the function should write more, for example <see cref="OutboundLimits.WindowBytes"/>.
    /// Never fails. Also completes at the invocation's deadline.
    /// </summary>
    internal Task Writable
    {
        get
        {
            lock (_lock)
            {
                return
                    _isAttached
                    && !_isFinished
                    && _pending.WrittenCount >= OutboundLimits.WindowBytes
                    ? Waiting(ref _writable).Task
                    : Task.CompletedTask;
            }
        }
    }

    /// <summary>Whether written bytes are discarded.</summary>
    internal bool IsClosed => Volatile.Read(ref _isClosed);

    /// <summary>Copies bytes to the end of the body.</summary>
    /// <exception cref="OutboundException">The body is too long, or was finished.</exception>
    internal void Write(ReadOnlySpan<byte> bytes)
    {
        lock (_lock)
        {
            if (_isFinished)
            {
                throw new OutboundException(
                    OutboundError.HttpRequestBodySize,
                    "The body of the request is already finished."
                );
            }

            _written += bytes.Length;
            CheckLength();
            if (_isClosed || bytes.IsEmpty)
            {
                return;
            }

            if (!session.TryReserve(bytes.Length))
            {
                throw Fail(
                    $"The requests of {session.Call.Address} have more than {session.BufferedBytesMax} "
                        + "unsent bytes. Start the request first, and write its body in parts."
                );
            }

            bytes.CopyTo(_pending.GetSpan(bytes.Length));
            _pending.Advance(bytes.Length);
            Signal(ref _readable);
        }
    }

    /// <summary>Marks the end of the body.</summary>
    /// <exception cref="OutboundException">The body is shorter than its Content-Length.</exception>
    internal void Finish()
    {
        lock (_lock)
        {
            _isFinished = true;
            CheckLength();
            Signal(ref _readable);
        }
    }

    /// <summary>Discards the body. A request that has not sent all of the body fails.</summary>
    internal void Abort()
    {
        lock (_lock)
        {
            _isClosed = true;
            session.Release(_pending.WrittenCount);
            _pending = new();
            Signal(ref _readable);
            Signal(ref _writable);
        }
    }

    /// <summary>Assigns the body to its request. Returns the bytes, or null for a stream.</summary>
    internal ReadOnlyMemory<byte>? Attach(long? length)
    {
        lock (_lock)
        {
            ThrowIfClosed();
            (_isAttached, _length) = (true, length);
            CheckLength();
            return IsComplete ? _pending.WrittenMemory : default(ReadOnlyMemory<byte>?);
        }
    }

    /// <summary>Waits for unsent bytes. Returns false at the end of the body.</summary>
    internal async ValueTask<bool> WaitToReadAsync(CancellationToken ct)
    {
        while (true)
        {
            Task changed;
            lock (_lock)
            {
                ThrowIfClosed();
                if (_pending.WrittenCount > 0 || IsComplete)
                {
                    return _pending.WrittenCount > 0;
                }

                changed = Waiting(ref _readable).Task;
            }

            await changed.WaitAsync(ct);
        }
    }

    internal async Task CopyToAsync(Stream target, CancellationToken ct)
    {
        var sending = new ArrayBufferWriter<byte>();
        while (await WaitToReadAsync(ct))
        {
            lock (_lock)
            {
                (sending, _pending) = (_pending, sending);
                Signal(ref _writable);
            }

            try
            {
                await target.WriteAsync(sending.WrittenMemory, ct);
                await target.FlushAsync(ct);
            }
            finally
            {
                session.Release(sending.WrittenCount);
            }

            // An empty buffer does not count against the limit, so a large one must not stay.
            sending = sending.Capacity > 4 * OutboundLimits.WindowBytes ? new() : sending;
            sending.ResetWrittenCount();
        }
    }

    private bool IsComplete => _isFinished || _written == _length;

    private void CheckLength()
    {
        if (_written > _length || (_isFinished && _written < _length))
        {
            throw Fail(
                $"The request has a body of {_written} bytes, but its Content-Length is {_length}."
            );
        }
    }

    private void ThrowIfClosed()
    {
        if (_isClosed)
        {
            throw Fail("The function did not write the whole body of the request.");
        }
    }

    private OutboundException Fail(string message)
    {
        Abort();
        return new(OutboundError.HttpRequestBodySize, message);
    }

    private static TaskCompletionSource Waiting(ref TaskCompletionSource? signal) =>
        signal ??= new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static void Signal(ref TaskCompletionSource? signal)
    {
        signal?.SetResult();
        signal = null;
    }
}
