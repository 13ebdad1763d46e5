using System.IO.Pipelines;
using Waverless.Cluster;

namespace Waverless.Messaging.Memory;

/// <summary>One end of a stream on a <see cref="MemoryNetwork"/>.</summary>
internal sealed class MemoryTransportStream(
    StreamPair pair,
    MemoryTransport local,
    MemoryTransport peer,
    ushort kind,
    StreamRelay output,
    StreamRelay input
) : TransportStream
{
    private readonly CompletingWriter _writer = new(output.Writer);
    private bool _isDisposed;

    public override ushort Kind => kind;

    public override NodeId Peer => peer.Local.Id;

    public override PipeReader Input => input.Reader;

    public override PipeWriter Output => _writer;

    public override void Abort(TransportErrorCode code)
    {
        // A crashed node cannot send anything.
        if (!local.IsClosed)
        {
            pair.Abort(local.Local.Id, code);
        }
    }

    public override ValueTask DisposeAsync()
    {
        if (!_isDisposed)
        {
            _isDisposed = true;
            if (!_writer.IsCompleted || !input.IsFinished)
            {
                Abort(TransportErrorCode.Cancelled);
            }

            input.Reader.Complete();
            _writer.Complete();
        }

        return default;
    }
}

/// <summary>A pipe writer with a property that shows whether it was completed.</summary>
internal sealed class CompletingWriter(PipeWriter inner) : PipeWriter
{
    private volatile bool _isCompleted;

    public bool IsCompleted => _isCompleted;

    public override bool CanGetUnflushedBytes => inner.CanGetUnflushedBytes;

    public override long UnflushedBytes => inner.UnflushedBytes;

    public override void Advance(int bytes) => inner.Advance(bytes);

    public override Memory<byte> GetMemory(int sizeHint = 0) => inner.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => inner.GetSpan(sizeHint);

    public override void CancelPendingFlush() => inner.CancelPendingFlush();

    public override ValueTask<FlushResult> FlushAsync(CancellationToken ct = default) =>
        inner.FlushAsync(ct);

    public override ValueTask<FlushResult> WriteAsync(
        ReadOnlyMemory<byte> source,
        CancellationToken ct = default
    ) => inner.WriteAsync(source, ct);

    public override void Complete(Exception? exception = null)
    {
        _isCompleted = true;
        inner.Complete(exception);
    }
}
