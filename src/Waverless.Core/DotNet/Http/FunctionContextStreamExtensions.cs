using System.Buffers;
using System.ComponentModel;
using System.IO.Pipelines;
using System.Net.ServerSentEvents;
using System.Text;
using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Runtime.Managed;

namespace Waverless.Runtime;

/// <summary>Reads payloads and writes responses in parts.</summary>
/// <remarks>
/// The function's writes are committed after the last part of the response. A function that has read
/// from or written to its caller's connection does not run again after a conflict.
/// </remarks>
public static class FunctionContextStreamExtensions
{
    /// <summary>Returns the payload as a stream, which can be read until the invocation ends.</summary>
    /// <remarks>
    /// The payload is passed on while it arrives only if the function has a <see cref="Stream"/> or
    /// <see cref="PipeReader"/> parameter, and the call has no idempotency key. Such a function also reads a
    /// message above 1 MiB piece by piece, from a stream that can seek.
    /// </remarks>
    /// <param name="context">Context of the invocation.</param>
    public static Stream OpenPayload(this FunctionContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        return context.Payload.Reader is { } reader
            ? context.Call.LoadedInput?.Stream
                ?? RequestInput.OpenStored(context.Call)
                ?? new PayloadBody(context, reader)
            : PipeReader.Create(context.Payload.Bytes).AsStream();
    }

    /// <summary>
    /// Responds with the content of a stream, and disposes the stream. Default media type:
    /// <c>application/octet-stream</c>.
    /// </summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="content">The stream. Null for a response without a body.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static async ValueTask<InvocationResult> AnswerStreamAsync(
        this FunctionContext context,
        Stream? content
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        await using var source = content ?? Stream.Null;
        await using var body = new ResponseBody(context, "application/octet-stream");
        await source.CopyToAsync(body, context.NodeToken);
        return body.Result;
    }

    /// <summary>Responds with a JSON array, and sends each item as soon as it is available.</summary>
    /// <typeparam name="T">Type of the items.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="items">The items.</param>
    /// <param name="type">JSON metadata of the items.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static async ValueTask<InvocationResult> AnswerItemsAsync<T>(
        this FunctionContext context,
        IAsyncEnumerable<T> items,
        JsonTypeInfo<T> type
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(items);
        var ct = context.CancellationToken;
        await using var body = new ResponseBody(context, context.JsonMediaType);
        type = WebPayload.Resolve(context, type);
        var separator = (byte)'[';
        var sensitive = new HashSet<string>();
        await foreach (var item in items.WithCancellation(ct))
        {
            var json = LateBody.IsAsync(context, item, type)
                ? await LateBody.CollectAsync(context, item, type)
                : WebPayload.Write(context, item, type);
            byte[] part = [separator, .. json.Span];
            await body.WriteAsync(part, ct);
            separator = (byte)',';
            sensitive.UnionWith(SensitiveValues.SensitiveNamesOf(item, type));
        }

        await body.WriteAsync(separator == '[' ? "[]"u8.ToArray() : "]"u8.ToArray(), ct);
        return context.Protect(body.Result, [.. sensitive]);
    }

    /// <summary>Responds with server-sent events.</summary>
    /// <typeparam name="T">Type of the events' data.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="events">The events.</param>
    /// <param name="type">JSON metadata of the data. Null for strings, which are sent as they are.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static async ValueTask<InvocationResult> AnswerEventsAsync<T>(
        this FunctionContext context,
        IAsyncEnumerable<SseItem<T>> events,
        JsonTypeInfo<T>? type
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        var ct = context.CancellationToken;
        await using var body = await OpenEventsAsync(context);
        type = type is null ? null : WebPayload.Resolve(context, type);
        var isSensitive = false;
        await SseFormatter.WriteAsync(events, body, Format, ct);
        return context.Protect(body.Result, isSensitive ? [FunctionManifest.WholeResponse] : []);

        void Format(SseItem<T> item, IBufferWriter<byte> into)
        {
            isSensitive |=
                type is not null && !SensitiveValues.SensitiveNamesOf(item.Data, type).IsEmpty;
            into.Write(
                type is null
                    ? Encoding.UTF8.GetBytes($"{item.Data}")
                    : WebPayload.Write(context, item.Data, type)
            );
        }
    }

    /// <summary>Sends the headers, because a client waits for them before the first event.</summary>
    internal static async ValueTask<ResponseBody> OpenEventsAsync(FunctionContext context)
    {
        var body = new ResponseBody(context, "text/event-stream");
        await body.WriteAsync(ReadOnlyMemory<byte>.Empty, context.NodeToken);
        return body;
    }
}
