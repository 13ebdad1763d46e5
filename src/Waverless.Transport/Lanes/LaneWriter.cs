using System.Buffers;
using System.Threading.Tasks.Sources;
using Waverless.Transport.Protocol;
using Waverless.Transport.Wires;

namespace Waverless.Transport.Lanes;

/// <summary>
/// Writes frames to a channel. Any thread can append frames. A single loop writes the frames. It
/// combines all frames that were appended since its last write. Thread-safe.
/// </summary>
internal sealed class LaneWriter(WireChannel channel, Action<Exception> failed)
    : IThreadPoolWorkItem
{
    private readonly Lock _gate = new();
    private readonly LaneSignal _signal = new();
    private List<LaneBlock> _filling = [];
    private List<LaneBlock> _writing = [];
    private List<TaskCompletionSource>? _waiting;
    private long _queued;
    private bool _isBusy = true;
    private bool _isClosed;

    /// <summary>Number of appended bytes that have not been written yet.</summary>
    public long QueuedBytes => Volatile.Read(ref _queued);

    /// <summary>Starts the write loop. Must be called once.</summary>
    public void Start() => _ = RunAsync();

    /// <summary>
    /// Appends a frame, which is written after the next flush. Returns false if the writer is
    /// closed.
    /// </summary>
    public bool Append(FrameType type, ReadOnlySpan<byte> header, in ReadOnlySequence<byte> body)
    {
        var prefix = new FramePrefix(type, header.Length, (int)body.Length);
        Span<byte> bytes = stackalloc byte[FramePrefix.Length];
        prefix.Write(bytes);
        lock (_gate)
        {
            if (_isClosed)
            {
                return false;
            }

            Copy(bytes);
            Copy(header);
            foreach (var segment in body)
            {
                Copy(segment.Span);
            }

            _queued += prefix.FrameLength;
            return true;
        }
    }

    /// <summary>Starts writing all appended frames.</summary>
    /// <param name="isUrgent">
    /// Whether to write immediately, on this thread. Otherwise, a pool thread writes the frames
    /// soon, together with frames that are appended in the meantime.
    /// </param>
    public void Flush(bool isUrgent)
    {
        lock (_gate)
        {
            if (_isBusy || _isClosed || _filling.Count == 0)
            {
                return;
            }

            _isBusy = true;
        }

        if (isUrgent)
        {
            _signal.Set();
        }
        else
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    /// <summary>
    /// Waits until fewer than <paramref name="bytes"/> bytes are queued or the writer is closed.
    /// </summary>
    public ValueTask WaitForRoomAsync(long bytes, CancellationToken ct)
    {
        return QueuedBytes < bytes ? ValueTask.CompletedTask : WaitAsync();

        async ValueTask WaitAsync()
        {
            while (true)
            {
                TaskCompletionSource written;
                lock (_gate)
                {
                    if (_queued < bytes || _isClosed)
                    {
                        return;
                    }

                    written = new(TaskCreationOptions.RunContinuationsAsynchronously);
                    (_waiting ??= []).Add(written);
                }

                await written.Task.WaitAsync(ct);
            }
        }
    }

    /// <summary>Closes the writer and discards the queued frames.</summary>
    public void Close()
    {
        bool wake;
        lock (_gate)
        {
            if (_isClosed)
            {
                return;
            }

            _isClosed = true;
            _queued = 0;
            Release(_filling);
            wake = !_isBusy;
            _isBusy = true;
            Wake();
        }

        if (wake)
        {
            _signal.Set();
        }
    }

    void IThreadPoolWorkItem.Execute() => _signal.Set();

    private async Task RunAsync()
    {
        try
        {
            while (true)
            {
                while (TryTake() is { } blocks)
                {
                    var written = 0L;
                    foreach (var block in blocks)
                    {
                        channel.Traffic?.Sent(block.Length);
                        await channel.WriteAsync(block.Written, CancellationToken.None);
                        written += block.Length;
                    }

                    CompleteWrite(blocks, written);
                }

                if (_isClosed)
                {
                    return;
                }

                await _signal.WaitAsync();
            }
        }
        catch (Exception e)
        {
            Close();
            failed(e);
        }
    }

    /// <summary>
    /// Removes and returns all appended data. Null if there is none and the write loop must wait.
    /// </summary>
    private List<LaneBlock>? TryTake()
    {
        lock (_gate)
        {
            if (_filling.Count == 0)
            {
                _isBusy = _isClosed;
                return null;
            }

            (_filling, _writing) = (_writing, _filling);
            return _writing;
        }
    }

    private void CompleteWrite(List<LaneBlock> blocks, long written)
    {
        lock (_gate)
        {
            Release(blocks);
            _queued = Math.Max(0, _queued - written);
            Wake();
        }
    }

    private void Copy(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            if (_filling.Count == 0 || _filling[^1].IsFull)
            {
                _filling.Add(new LaneBlock());
            }

            bytes = bytes[_filling[^1].Append(bytes)..];
        }
    }

    private void Wake()
    {
        foreach (var waiting in _waiting ?? [])
        {
            waiting.TrySetResult();
        }

        _waiting?.Clear();
    }

    private static void Release(List<LaneBlock> blocks)
    {
        foreach (var block in blocks)
        {
            block.Release();
        }

        blocks.Clear();
    }
}

/// <summary>A buffer that collects frames before they are written to a channel.</summary>
internal sealed class LaneBlock
{
    private const int Bytes = 64 * 1024;

    private readonly byte[] _bytes = ArrayPool<byte>.Shared.Rent(Bytes);

    public int Length { get; private set; }

    public bool IsFull => Length == _bytes.Length;

    public ReadOnlyMemory<byte> Written => _bytes.AsMemory(0, Length);

    /// <summary>Copies as many bytes as fit and returns their number.</summary>
    public int Append(ReadOnlySpan<byte> bytes)
    {
        var taken = Math.Min(bytes.Length, _bytes.Length - Length);
        bytes[..taken].CopyTo(_bytes.AsSpan(Length));
        Length += taken;
        return taken;
    }

    public void Release() => ArrayPool<byte>.Shared.Return(_bytes);
}

/// <summary>
/// Signal that wakes one waiting loop. The loop continues on the thread that calls <see cref="Set"/>.
/// Call <see cref="Set"/> at most once per wait. Does not allocate.
/// </summary>
internal sealed class LaneSignal : IValueTaskSource
{
    private ManualResetValueTaskSourceCore<bool> _core;

    public void Set() => _core.SetResult(true);

    public ValueTask WaitAsync() => new(this, _core.Version);

    void IValueTaskSource.GetResult(short token)
    {
        _core.GetResult(token);
        _core.Reset();
    }

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _core.GetStatus(token);

    void IValueTaskSource.OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    ) => _core.OnCompleted(continuation, state, token, flags);
}
