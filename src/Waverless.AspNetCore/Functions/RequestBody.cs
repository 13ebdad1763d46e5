using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.Metadata;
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

    /// <summary>
    /// Default of Kestrel's and IIS's limit for bodies, which the limit of a function replaces.
    /// </summary>
    private const long ServerBytesMaxDefault = 30_000_000;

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
    /// <param name="isRaw">Whether a compressed body stays compressed.</param>
    public static RequestBody Open(HttpContext context, InstanceKind kind, bool isRaw = false)
    {
        var request = context.Request;
        var length = request.ContentLength;
        if (!HasBody(context))
        {
            return new RequestBody(
                Payload.From(default(ReadOnlyMemory<byte>), request.ContentType)
            );
        }

        if (!isRaw && CompressedBody.Open(request) is { } unpacked)
        {
            LiftDefaultLimit(context);
            return new RequestBody(Payload.From(unpacked, request.ContentType));
        }

        if (length is null or > BufferedBytesMax)
        {
            LiftDefaultLimit(context);
            var stream = new ClientBody(context, length is null ? HostLimitOf(context) : null);
            return new RequestBody(Payload.From(stream, request.ContentType));
        }

        var reader = request.BodyReader;
        if (!ClientBody.TryRead(context, reader, out var read))
        {
            return new RequestBody(Payload.From(new ClientBody(context), request.ContentType));
        }

        if (!read.IsCompleted)
        {
            reader.AdvanceTo(read.Buffer.Start);
            return new RequestBody(Payload.From(new ClientBody(context), request.ContentType));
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
        var limits = function.Manifest.Limits;
        var aborted = context.RequestAborted;
        using var wait = CancellationTokenSource.CreateLinkedTokenSource(aborted, stopping);
        wait.CancelAfter(limits.Timeout);

        try
        {
            var read = await PayloadReader.ReadAsync(stream, limits.Body, wait.Token);
            return read with { Rejection = read.Rejection?.WithFunction(function.Address) };
        }
        catch (OperationCanceledException) when (aborted.IsCancellationRequested)
        {
            return new(default, CallRejection.Cancelled(function.Address));
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            return new(default, CallRejection.Stopping(function.Address));
        }
        catch (OperationCanceledException)
        {
            var refusal = InvocationResult.Fail(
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
        var limit = context.FindFeature<IHttpMaxRequestBodySizeFeature>();
        if (limit is { IsReadOnly: false })
        {
            limit.MaxRequestBodySize = bytes;
        }
    }

    /// <summary>
    /// Rejects a request whose Content-Length exceeds the limit of the function or of the host.
    /// Returns null if it does not.
    /// </summary>
    public static Task? RejectTooLarge(HttpContext context, DeployedFunction function)
    {
        // A limit that was declared for the function replaces the limit for the whole server.
        if (
            function.Manifest.Limits.Body != FunctionLimits.BodyDefault
            && context.GetEndpoint()?.Metadata.GetMetadata<IRequestSizeLimitMetadata>() is null
        )
        {
            LiftServerLimit(context);
        }

        if (context.Request.ContentLength is not (> 0 and var length))
        {
            return null;
        }

        var limit = Math.Min(
            function.Manifest.Split?.InputMax ?? function.Manifest.Limits.Body,
            HostLimitOf(context) ?? long.MaxValue
        );
        if (length <= limit)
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

    public static bool HasBody(HttpContext context) =>
        context.Request.ContentLength is { } length
            ? length > 0
            : context.FindFeature<IHttpRequestBodyDetectionFeature>()?.CanHaveBody ?? true;

    /// <summary>
    /// Returns the limit that the host has set for the server or the endpoint. Null if none.
    /// </summary>
    public static long? HostLimitOf(HttpContext context)
    {
        if (context.GetEndpoint()?.Metadata.GetMetadata<IRequestSizeLimitMetadata>() is { } own)
        {
            return own.MaxRequestBodySize;
        }

        var ofServer = context.FindFeature<IHttpMaxRequestBodySizeFeature>()?.MaxRequestBodySize;
        return ofServer < ServerBytesMaxDefault ? ofServer : null;
    }

    /// <summary>Removes the web server's size limit, unless the host has set that limit.</summary>
    public static void LiftDefaultLimit(HttpContext context) =>
        SetServerLimit(context, HostLimitOf(context));
}
