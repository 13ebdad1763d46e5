using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Waverless.Apps;
using Waverless.AspNetCore.Problems;
using Waverless.Invocations;
using Waverless.Runtime;

namespace Waverless.AspNetCore.Functions;

/// <summary>The body of a request to a function, as bytes or as a stream.</summary>
/// <remarks>
/// <para>
/// A body is short if it is uncompressed and declares a length of at most
/// <see cref="BufferedBytesMax"/> bytes. A short body is passed as bytes if it has already arrived.
/// In a cluster, the node always reads a short body before it accepts the call.
/// </para>
/// <para>
/// Any other body is a stream. The stream is read after the node accepts the call, up to the
/// function's size limit.
/// </para>
/// </remarks>
internal readonly struct RequestBody
{
    /// <summary>
    /// Maximum length of bodies that are taken directly from the server's buffer, in bytes.
    /// </summary>
    public const int BufferedBytesMax = 64 << 10;

    private readonly PipeReader? _reader;
    private readonly SequencePosition _end;

    private RequestBody(Payload payload, PipeReader? reader = null, SequencePosition end = default)
    {
        Payload = payload;
        _reader = reader;
        _end = end;
    }

    public Payload Payload { get; }

    /// <summary>Opens the body of a request.</summary>
    /// <param name="context">The request.</param>
    /// <param name="kind">
    /// Kind of the instance that runs the function. <see cref="InstanceKind.Owned"/> instances read
    /// directly from the server's buffer. Other kinds get a copy, because they can keep reading after
    /// the invocation has ended.
    /// </param>
    public static RequestBody Open(HttpContext context, InstanceKind kind)
    {
        var request = context.Request;
        var length = request.ContentLength;
        if (length == 0 || (length is null && !CanHaveBody(context)))
        {
            return new RequestBody(
                Payload.From(default(ReadOnlyMemory<byte>), request.ContentType)
            );
        }

        if (CompressedBody.Open(request) is { } unpacked)
        {
            LiftServerLimit(context);
            return new RequestBody(Payload.From(unpacked, request.ContentType));
        }

        if (length is null or > BufferedBytesMax)
        {
            LiftServerLimit(context);
            return new RequestBody(Payload.From(request.BodyReader, request.ContentType));
        }

        var reader = request.BodyReader;
        if (!reader.TryRead(out var read))
        {
            return new RequestBody(Payload.From(reader, request.ContentType));
        }

        if (!read.IsCompleted)
        {
            reader.AdvanceTo(read.Buffer.Start);
            return new RequestBody(Payload.From(reader, request.ContentType));
        }

        var bytes = read.Buffer;
        if (kind == InstanceKind.Owned)
        {
            return new RequestBody(Payload.From(bytes, request.ContentType), reader, bytes.End);
        }

        var copy = bytes.ToArray();
        reader.AdvanceTo(bytes.End);
        return new RequestBody(Payload.From(copy, request.ContentType));
    }

    /// <summary>
    /// Returns whether the body is still a stream, has no content encoding, and has at most
    /// <see cref="BufferedBytesMax"/> bytes.
    /// </summary>
    public bool IsShortStream(HttpRequest request) =>
        Payload.Reader is not null
        && request.ContentLength <= BufferedBytesMax
        && request.Headers.ContentEncoding.Count == 0;

    /// <summary>Reads a short body into memory, within the function's timeout.</summary>
    /// <param name="context">The request.</param>
    /// <param name="function">The function that is called.</param>
    /// <param name="stream">The body.</param>
    /// <param name="stopping">Cancelled when the host no longer waits for calls.</param>
    public static async ValueTask<PayloadReader.Outcome> ReceiveAsync(
        HttpContext context,
        DeployedFunction function,
        Payload stream,
        CancellationToken stopping
    )
    {
        var (limits, aborted) = (function.Manifest.Limits, context.RequestAborted);
        using var wait = CancellationTokenSource.CreateLinkedTokenSource(aborted, stopping);
        wait.CancelAfter(limits.Timeout);

        // If a token cancels the read, Kestrel cannot discard the rest of the body and logs an error.
        await using var cancellation = wait.Token.Register(stream.Reader!.CancelPendingRead);
        try
        {
            var read = await PayloadReader.ReadAsync(stream, limits.Body, CancellationToken.None);
            return read with { Rejection = read.Rejection?.WithFunction(function.Address) };
        }
        catch (OperationCanceledException)
        {
            var refusal =
                aborted.IsCancellationRequested ? CallRejection.Cancelled(function.Address)
                : stopping.IsCancellationRequested ? CallRejection.Stopping(function.Address)
                : InvocationResult.Fail(
                    InvocationStatus.TimedOut,
                    $"The body for '{function.Address}' did not arrive before the deadline."
                );
            return new(default, refusal);
        }
    }

    /// <summary>
    /// Removes the web server's size limit for the body (30 MB in Kestrel), so that only the
    /// limit of the function or management endpoint applies. The server can then also read a
    /// rejected request to the end.
    /// </summary>
    public static void LiftServerLimit(HttpContext context) => SetServerLimit(context, null);

    /// <summary>Sets the web server's size limit for the request body. Null removes the limit.</summary>
    public static void SetServerLimit(HttpContext context, long? bytes)
    {
        var limit = context.Features.Get<IHttpMaxRequestBodySizeFeature>();
        if (limit is { IsReadOnly: false })
        {
            limit.MaxRequestBodySize = bytes;
        }
    }

    /// <summary>
    /// Rejects a request whose Content-Length exceeds the function's limit. Returns null if it does
    /// not.
    /// </summary>
    public static Task? RejectTooLarge(HttpContext context, DeployedFunction function)
    {
        var (length, limit) = (context.Request.ContentLength, function.Manifest.Limits.Body);
        if (length is null || length <= limit)
        {
            return null;
        }

        LiftServerLimit(context);
        return FunctionResponder.RejectAsync(
            context,
            StatusTable.PayloadTooLarge,
            $"The body has {length} bytes; '{function.Address}' accepts at most {limit}."
        );
    }

    /// <summary>
    /// Releases the part of the web server's buffer that holds the body. Call this only after the
    /// response was written, because a function can return the same bytes that it received.
    /// </summary>
    public void Release() => _reader?.AdvanceTo(_end);

    private static bool CanHaveBody(HttpContext context) =>
        context.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody ?? true;
}
