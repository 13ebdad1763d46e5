using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json.Serialization.Metadata;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Serialization;

namespace Waverless.Runtime;

/// <summary>
/// Extension methods for sending messages. A message is enqueued when the function's writes are
/// committed.
/// </summary>
public static class FunctionContextMessageExtensions
{
    /// <summary>Sends a message to another function.</summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="function">
    /// Address of the receiving function: <c>app/function</c>, or just the function name within the same
    /// app. The receiver must accept messages, and the sender must declare it with <c>Sends</c>.
    /// </param>
    /// <param name="payload">Content of the message. It is copied.</param>
    /// <param name="options">
    /// Delivery options. Null to deliver the message immediately and in any order.
    /// </param>
    /// <exception cref="ArgumentException">
    /// The address, the ordering key or the delay is not valid.
    /// </exception>
    /// <exception cref="InvocationRefusedException">
    /// The receiver is not declared or not deployed, the message is too large, there are too many
    /// messages, or the store is full.
    /// </exception>
    public static ValueTask EnqueueAsync(
        this FunctionContext context,
        string function,
        ReadOnlySpan<byte> payload,
        MessageOptions? options = null
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        var batch = new KvBatch().Enqueue(function, payload, options ?? MessageOptions.Default);
        return CommitAsync(context, batch);
    }

    /// <summary>Enqueues a message whose payload is the content of a stream.</summary>
    /// <remarks>
    /// The call reads the stream to its end, and leaves it open. Content above 1 MiB is stored as an object,
    /// up to the function's limit for bodies. A function with a <see cref="Stream"/> parameter reads it piece
    /// by piece.
    /// </remarks>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="function">Address as <c>app/function</c>, or a function of the same app.</param>
    /// <param name="content">Payload of the message.</param>
    /// <param name="options">Delay, priority and keys of the message. Null for the defaults.</param>
    /// <exception cref="InvocationRefusedException">The message was rejected.</exception>
    public static async ValueTask EnqueueStreamAsync(
        this FunctionContext context,
        string function,
        Stream content,
        MessageOptions? options = null
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(content);
        var (bytes, large) = await PayloadContent.BeginAsync(
            content,
            MessageLimits.PayloadBytesMax,
            context.NodeToken
        );
        var chosen = (options ?? MessageOptions.Default) with { Content = large };
        await context.EnqueueAsync(function, bytes.Span, chosen);
    }

    /// <summary>Sends a text message in UTF-8.</summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="function">Function declared with <c>Sends</c>.</param>
    /// <param name="text">Content of the message.</param>
    /// <param name="options">
    /// Delivery options. Null to deliver the message immediately and in any order.
    /// </param>
    /// <exception cref="ArgumentException">
    /// The address, the ordering key or the delay is not valid.
    /// </exception>
    /// <exception cref="InvocationRefusedException">
    /// The receiver is not declared or not deployed, the message is too large, there are too many
    /// messages, or the store is full.
    /// </exception>
    public static ValueTask EnqueueTextAsync(
        this FunctionContext context,
        string function,
        string text,
        MessageOptions? options = null
    ) => context.EnqueueAsync(function, Encoding.UTF8.GetBytes(text), options);

    /// <summary>Sends a JSON message.</summary>
    /// <typeparam name="T">Type of the value.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="function">Function declared with <c>Sends</c>.</param>
    /// <param name="value">Value to serialize.</param>
    /// <param name="type">JSON metadata of the type.</param>
    /// <param name="options">
    /// Delivery options. Null to deliver the message immediately and in any order.
    /// </param>
    /// <exception cref="ArgumentException">
    /// The address, the ordering key or the delay is not valid.
    /// </exception>
    /// <exception cref="InvocationRefusedException">
    /// The receiver is not declared or not deployed, the message is too large, there are too many
    /// messages, or the store is full.
    /// </exception>
    public static ValueTask EnqueueJsonAsync<T>(
        this FunctionContext context,
        string function,
        T value,
        JsonTypeInfo<T> type,
        MessageOptions? options = null
    ) =>
        context.EnqueueAsync(
            function,
            JsonCodec.WritePayload(value, type, LossPolicy.RefuseStale).AsSpan(),
            MessageOptions.ForJson(options, new(value, type))
        );

    /// <inheritdoc
    /// cref="EnqueueJsonAsync{T}(FunctionContext, string, T, JsonTypeInfo{T}, MessageOptions?)"/>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public static ValueTask EnqueueJsonAsync<T>(
        this FunctionContext context,
        string function,
        T value
    ) => context.EnqueueJsonAsync(function, value, WebJson.TypeOf<T>());

    /// <inheritdoc
    /// cref="EnqueueJsonAsync{T}(FunctionContext, string, T, JsonTypeInfo{T}, MessageOptions?)"/>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public static ValueTask EnqueueJsonAsync<T>(
        this FunctionContext context,
        string function,
        T value,
        MessageOptions options
    ) => context.EnqueueJsonAsync(function, value, WebJson.TypeOf<T>(), options);

    private static async ValueTask CommitAsync(FunctionContext context, KvBatch batch)
    {
        var result = await context.CommitAsync(batch);
        if (!result.IsCommitted)
        {
            throw CommitFailures.ToException(
                result,
                $"A message from '{context.Address}' could not be enqueued: "
                    + (result.Reason ?? "the result of the commit is unknown.")
            );
        }
    }
}
