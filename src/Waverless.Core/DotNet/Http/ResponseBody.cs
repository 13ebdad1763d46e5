using System.Buffers;
using Waverless.Invocations;

namespace Waverless.Runtime;

/// <summary>
/// The body of a response that a function produces in parts. Each part is sent immediately if an HTTP
/// caller or a split run waits for them. Otherwise, the parts are collected.
/// </summary>
/// <param name="context">Context of the invocation.</param>
/// <param name="contentType">Media type, unless the function sets another before the first part.</param>
internal sealed class ResponseBody(FunctionContext context, string? contentType) : Stream
{
    /// <summary>Maximum size of a collected response, in bytes.</summary>
    /// <remarks>The function fails with <c>too_large</c>.</remarks>
    public const int CollectedBytesMax = 64 << 20;

    /// <summary>Size of a buffer up to which it does not count towards the node's budget.</summary>
    private const int UncountedBytesMax = 4 << 20;

    private readonly IResponseSink? _sink = context.Call.Sink;
    private readonly ArrayBufferWriter<byte> _collected = new();
    private PayloadBudget.Lease? _lease;
    private bool _hasStarted;

    /// <summary>Number of bytes that are collected before the first part is sent.</summary>
    public long HeldBytesMax { get; init; } = -1;

    /// <summary>
    /// Returns the media type, the status and the headers of an <c>IResult</c>. Null for other responses.
    /// </summary>
    public Func<(string? Type, ResponseHead? Head)>? Describe { get; init; }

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
    public InvocationResult Result
    {
        get
        {
            var (type, head) = Head;
            return InvocationResult.Completed(_collected.WrittenMemory, type) with { Head = head };
        }
    }

    private (string? Type, ResponseHead? Head) Head =>
        Describe?.Invoke() ?? (context.ContentType ?? contentType, null);

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        if (
            _sink is null
            || (!_hasStarted && _collected.WrittenCount + (long)buffer.Length <= HeldBytesMax)
        )
        {
            Collect(buffer.Span);
            return;
        }

        var (type, head) = _hasStarted ? default : Head;
        _hasStarted = true;
        await context.UseConnectionAsync(async ended =>
        {
            if (_collected.WrittenCount > 0)
            {
                await _sink.WriteAsync(type, head, _collected.WrittenMemory, ended);
                _collected.ResetWrittenCount();
            }

            await _sink.WriteAsync(type, head, buffer, ended);
            return true;
        });
    }

    /// <summary>Sends what was written synchronously after the response had started.</summary>
    public ValueTask CompleteAsync() =>
        _hasStarted && _collected.WrittenCount > 0
            ? WriteAsync(ReadOnlyMemory<byte>.Empty)
            : default;

    public override Task WriteAsync(
        byte[] buffer,
        int offset,
        int count,
        CancellationToken cancellationToken
    ) => WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override void Flush() { }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Write(byte[] buffer, int offset, int count) =>
        Collect(buffer.AsSpan(offset, count));

    public override int Read(byte[] buffer, int offset, int count) =>
        throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        _lease?.Dispose();
        base.Dispose(disposing);
    }

    private void Collect(ReadOnlySpan<byte> part)
    {
        context.NodeToken.ThrowIfCancellationRequested();
        if (Describe is null && part.Length > CollectedBytesMax - _collected.WrittenCount)
        {
            throw new InvocationRefusedException(
                InvocationStatus.TooLarge,
                $"The response of '{context.Address}' exceeds {CollectedBytesMax} bytes, and cannot be "
                    + "streamed to this caller. Store the content as a blob and return the blob."
            );
        }

        // The buffer doubles when it grows.
        var bytes = 2L * (_collected.WrittenCount + part.Length);
        if (bytes > UncountedBytesMax)
        {
            _lease ??= (context.Host as INodeHost)?.Budget.Open();
            if (_lease?.Grow(bytes) is { } refusal)
            {
                var isBusy = refusal.Status == InvocationStatus.Overloaded;
                throw new InvocationRefusedException(
                    isBusy ? refusal.Status : InvocationStatus.TooLarge,
                    refusal.Error!
                );
            }
        }

        _collected.Write(part);
    }
}
