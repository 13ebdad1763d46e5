using System.Buffers;
using System.IO.Pipelines;

namespace Waverless.Messaging.Memory;

/// <summary>
/// Transfers the bytes of a stream in one direction, with the delay of the simulated connection. The
/// relay is the only reader of the sender's pipe and the only writer of the receiver's pipe.
/// </summary>
internal sealed class StreamRelay
{
    private static readonly TimeSpan ResendDelay = TimeSpan.FromMilliseconds(200);

    private readonly MemoryTransport _from;
    private readonly MemoryTransport _to;
    private readonly Pipe _written;
    private readonly Pipe _received;
    private TaskCompletionSource? _inFlight;
    private volatile TransportStreamException? _error;
    private volatile bool _isFinished;

    public StreamRelay(MemoryTransport from, MemoryTransport to)
    {
        (_from, _to) = (from, to);
        var network = new TaskPipeScheduler(from.Network.Scheduler);
        _written = Pipe(from, network, new TaskPipeScheduler(from.Scheduler));
        _received = Pipe(to, new TaskPipeScheduler(to.Scheduler), network);
    }

    /// <summary>The writer for the sending node.</summary>
    public PipeWriter Writer => _written.Writer;

    /// <summary>The reader for the receiving node.</summary>
    public PipeReader Reader => _received.Reader;

    /// <summary>Whether all data has arrived or the stream has failed.</summary>
    public bool IsFinished => _isFinished;

    public void Abort(TransportStreamException error)
    {
        _error ??= error;
        _written.Reader.CancelPendingRead();
        _received.Writer.CancelPendingFlush();
        _inFlight?.TrySetResult();
    }

    public async Task RunAsync()
    {
        try
        {
            while (_error is null && await MoveAsync())
            {
                // Each iteration transfers the bytes that were written since the last one.
            }
        }
        catch (Exception failure) when (failure is not TransportStreamException)
        {
            _error ??= MemoryStreams.Failure(
                TransportErrorCode.HandlerFailed,
                _from.Local.Id,
                $"{_from.Local} ended the stream because of an error: {failure.GetType().Name}"
            );
        }
        finally
        {
            _isFinished = true;
            await _written.Reader.CompleteAsync(_error);
            await _received.Writer.CompleteAsync(_error);
        }

        if (_error is { } error)
        {
            throw error;
        }
    }

    private async Task<bool> MoveAsync()
    {
        var read = await _written.Reader.ReadAsync();
        var bytes = read.Buffer.ToArray();
        if (bytes.Length > 0)
        {
            await TransmitAsync(bytes);
        }

        if (_error is not null)
        {
            return false;
        }

        var flush = bytes.Length > 0 ? await _received.Writer.WriteAsync(bytes) : default;
        _written.Reader.AdvanceTo(read.Buffer.End);
        return !read.IsCompleted && !flush.IsCompleted;
    }

    /// <summary>
    /// Waits until the simulated network has delivered the bytes, and sends them again if they are lost.
    /// </summary>
    private async Task TransmitAsync(byte[] bytes)
    {
        var network = _from.Network;
        var until = network.Timeline.Now + _from.Options.IdleTimeout;
        while (_error is null)
        {
            var arrival = new TaskCompletionSource(
                TaskCreationOptions.RunContinuationsAsynchronously
            );
            var isLost = false;
            lock (network.Gate)
            {
                _inFlight = arrival;
                var packet = new MemoryPacket(_from, _to, 0)
                {
                    Body = bytes,
                    Lost = () =>
                    {
                        isLost = true;
                        var timeline = network.Timeline;
                        timeline.Schedule(timeline.Now + ResendDelay, () => arrival.TrySetResult());
                    },
                };
                network.Transmit(packet, () => arrival.TrySetResult());
            }

            await arrival.Task;
            if (!isLost)
            {
                return;
            }

            if (network.Timeline.Now >= until)
            {
                _error ??= MemoryStreams.Failure(
                    TransportErrorCode.ConnectionLost,
                    _from.Local.Id,
                    $"{_to.Local} has not received any data for {_from.Options.IdleTimeout}"
                );
            }
        }
    }

    private static Pipe Pipe(MemoryTransport at, PipeScheduler reader, PipeScheduler writer) =>
        new(
            new PipeOptions(
                readerScheduler: reader,
                writerScheduler: writer,
                pauseWriterThreshold: at.Options.StreamWindowBytes,
                resumeWriterThreshold: at.Options.StreamWindowBytes / 2,
                useSynchronizationContext: false
            )
        );
}

/// <summary>Runs the continuations of pipe readers and writers on a task scheduler.</summary>
internal sealed class TaskPipeScheduler(TaskScheduler scheduler) : PipeScheduler
{
    public override void Schedule(Action<object?> action, object? state) =>
        _ = Task.Factory.StartNew(
            action,
            state,
            CancellationToken.None,
            TaskCreationOptions.DenyChildAttach,
            scheduler
        );
}
