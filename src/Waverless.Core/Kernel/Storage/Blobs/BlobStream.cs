using System.Diagnostics.CodeAnalysis;
using Waverless.Concurrency;

namespace Waverless.Kv;

/// <summary>The content of a blob as a read-only stream. By default, disposes its reader.</summary>
internal sealed class BlobStream(KvBlobReader reader, bool leavesOpen = false) : Stream
{
    private long _position;
    private bool _isDisposed;

    public override bool CanRead => !_isDisposed;

    public override bool CanSeek => !_isDisposed;

    public override bool CanWrite => false;

    public override long Length => reader.Length;

    public override long Position
    {
        get => _position;
        set
        {
            ArgumentOutOfRangeException.ThrowIfNegative(value);
            _position = value;
        }
    }

    public override long Seek(long offset, SeekOrigin origin)
    {
        var from = origin switch
        {
            SeekOrigin.Begin => 0,
            SeekOrigin.Current => _position,
            SeekOrigin.End => Length,
            _ => throw new ArgumentOutOfRangeException(nameof(origin), origin, null),
        };
        if (from + offset < 0)
        {
            throw new IOException($"Cannot seek to {from + offset}, which is before the start.");
        }

        return _position = from + offset;
    }

    public override async ValueTask<int> ReadAsync(
        Memory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        CallerContext.Leave();
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        var count = await reader.ReadAsync(_position, buffer, cancellationToken);
        _position += count;
        return count;
    }

    public override Task<int> ReadAsync(
        byte[] buffer,
        int offset,
        int count,
        CancellationToken cancellationToken
    ) => ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    [SuppressMessage(
        "Usage",
        "VSTHRD002:Avoid problematic synchronous waits",
        Justification = "The read waits only if another node owns the blob, and this node does not "
            + "need the caller's thread to complete it."
    )]
    public override int Read(byte[] buffer, int offset, int count)
    {
        var reading = ReadAsync(buffer.AsMemory(offset, count));
        return reading.IsCompletedSuccessfully
            ? reading.Result
            : reading.AsTask().GetAwaiter().GetResult();
    }

    public override async Task CopyToAsync(
        Stream destination,
        int bufferSize,
        CancellationToken cancellationToken
    )
    {
        CallerContext.Leave();
        ValidateCopyToArguments(destination, bufferSize);
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        await reader.CopyToAsync(destination, _position, ct: cancellationToken);
        _position = Math.Max(_position, Length);
    }

    public override void Flush()
    {
        // A read-only stream has nothing to flush.
    }

    public override void SetLength(long value) => throw ReadOnly();

    public override void Write(byte[] buffer, int offset, int count) => throw ReadOnly();

    protected override void Dispose(bool disposing)
    {
        _isDisposed = true;
        if (!leavesOpen)
        {
            reader.Dispose();
        }

        base.Dispose(disposing);
    }

    private static NotSupportedException ReadOnly() =>
        new("Blob streams are read-only. Replace the blob with SetBlobAsync instead.");
}
