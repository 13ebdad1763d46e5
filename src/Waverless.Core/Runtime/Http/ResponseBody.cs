using System.Buffers;
using Waverless.Invocations;

namespace Waverless.Runtime;

/// <summary>
/// The body of a response that a function produces in parts. Each part is sent immediately if the HTTP
/// caller is connected to this node and waits. Otherwise, the parts are collected.
/// </summary>
/// <param name="context">Context of the invocation.</param>
/// <param name="contentType">Media type, unless the function sets another before the first part.</param>
internal sealed class ResponseBody(FunctionContext context, string contentType) : Stream
{
    /// <summary>Maximum size of a collected response, in bytes.</summary>
    public const int CollectedBytesMax = 64 << 20;

    private readonly IResponseSink? _sink = context.Call.Request?.Sink;
    private readonly ArrayBufferWriter<byte> _collected = new();

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>The result of the invocation. Its body is empty if the parts were sent.</summary>
    public InvocationResult Result =>
        InvocationResult.Completed(_collected.WrittenMemory, MediaType);

    private string MediaType => context.ContentType ?? contentType;

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        if (_sink is null)
        {
            Collect(buffer.Span);
            return;
        }

        await context.UseConnectionAsync(async ended =>
        {
            await _sink.WriteAsync(MediaType, buffer, ended);
            return true;
        });
    }

    public override Task WriteAsync(
        byte[] buffer,
        int offset,
        int count,
        CancellationToken cancellationToken
    ) => WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override void Flush() { }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Write(byte[] buffer, int offset, int count) =>
        throw new NotSupportedException();

    public override int Read(byte[] buffer, int offset, int count) =>
        throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    private void Collect(ReadOnlySpan<byte> part)
    {
        context.CancellationToken.ThrowIfCancellationRequested();
        if (part.Length > CollectedBytesMax - _collected.WrittenCount)
        {
            throw new InvocationRefusedException(
                InvocationStatus.TooLarge,
                $"The response of '{context.Address}' exceeds {CollectedBytesMax} bytes, and cannot be "
                    + "streamed to this caller. Store the content as a blob and return the blob."
            );
        }

        _collected.Write(part);
    }
}
