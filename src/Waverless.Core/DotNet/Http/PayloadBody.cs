using System.Buffers;
using System.IO.Pipelines;
using Waverless.Invocations;

namespace Waverless.Runtime;

/// <summary>
/// Reads a payload while it arrives, up to the function's limit. Reads fail after the invocation has ended.
/// </summary>
internal sealed class PayloadBody(FunctionContext context, PipeReader source) : Stream
{
    private long _read;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => _read;
        set => throw new NotSupportedException();
    }

    public override ValueTask<int> ReadAsync(
        Memory<byte> buffer,
        CancellationToken cancellationToken = default
    ) => context.UseConnectionAsync(ended => ReadAsync(buffer, ended, cancellationToken));

    public override Task<int> ReadAsync(
        byte[] buffer,
        int offset,
        int count,
        CancellationToken cancellationToken
    ) => ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) =>
        throw new InvalidOperationException(
            $"The body of '{context.Address}' cannot be read synchronously. Use ReadAsync or CopyToAsync."
        );

    public override void Flush() { }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) =>
        throw new NotSupportedException();

    private async ValueTask<int> ReadAsync(
        Memory<byte> buffer,
        CancellationToken ended,
        CancellationToken ct
    )
    {
        // If a token cancels the read, Kestrel cannot discard the rest of the body and logs an error.
        await using var byNode = ended.Register(source.CancelPendingRead);
        await using var byFunction = ct.Register(source.CancelPendingRead);
        ReadResult read;
        try
        {
            read = await source.ReadAsync(CancellationToken.None);
        }
        catch (IOException failure)
        {
            var result = PayloadReader.Unreadable(failure);
            throw new InvocationRefusedException(result.Status, result.Error!);
        }

        if (read.IsCanceled)
        {
            source.AdvanceTo(read.Buffer.Start);
            throw new OperationCanceledException(ct.IsCancellationRequested ? ct : ended);
        }

        var part = read.Buffer.Slice(0, Math.Min(buffer.Length, read.Buffer.Length));
        var count = (int)part.Length;
        part.CopyTo(buffer.Span);
        source.AdvanceTo(part.End);
        _read += count;
        var bytesMax = context.Call.Function.Limits.Body;
        return _read <= bytesMax
            ? count
            : throw new InvocationRefusedException(
                InvocationStatus.PayloadTooLarge,
                $"The body has at least {_read} bytes; '{context.Address}' accepts at most {bytesMax}."
            );
    }
}
