using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json.Serialization.Metadata;
using Waverless.Serialization;

namespace Waverless.Kv;

/// <summary>Methods that enqueue messages from host code.</summary>
/// <remarks>A refused write throws <see cref="KvWriteException"/>.</remarks>
public static class KvStoreMessageExtensions
{
    /// <summary>Enqueues a message for a function.</summary>
    /// <param name="store">Store of the sender's app.</param>
    /// <param name="function">
    /// Address in the form <c>app/function</c>, or the name of a function in the store's app.
    /// </param>
    /// <param name="payload">Payload of the message. The bytes are copied.</param>
    /// <param name="options">
    /// Delay, priority and keys of the message. If null, the message has normal priority, no delay
    /// and no keys.
    /// </param>
    /// <param name="ct">Cancels the operation, unless the commit has already started.</param>
    /// <exception cref="ArgumentException">The address, a key or the delay is invalid.</exception>
    public static ValueTask<CommitResult> EnqueueAsync(
        this IKvStore store,
        string function,
        ReadOnlyMemory<byte> payload,
        MessageOptions? options = null,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(store);
        var chosen = options ?? MessageOptions.Default;
        var batch = new KvBatch { IsSingle = true };
        return store.CommitAsync(batch.Enqueue(function, payload.Span, chosen), ct);
    }

    /// <summary>Enqueues a message whose payload is the content of a stream.</summary>
    /// <remarks>
    /// The call reads the stream to its end, and leaves it open. Content above 1 MiB is stored as an object,
    /// up to the function's limit for bodies. A function with a <see cref="Stream"/> parameter reads it piece
    /// by piece.
    /// </remarks>
    /// <param name="store">The store of the sender's app.</param>
    /// <param name="function">Address as <c>app/function</c>, or a function of the same app.</param>
    /// <param name="content">Payload of the message.</param>
    /// <param name="options">Delay, priority and keys of the message. Null for the defaults.</param>
    /// <param name="ct">Cancels the call if the commit has not started yet.</param>
    /// <exception cref="ArgumentException">The address, a key or the delay is invalid.</exception>
    /// <exception cref="KvWriteException">The message was rejected.</exception>
    public static async ValueTask<CommitResult> EnqueueStreamAsync(
        this IKvStore store,
        string function,
        Stream content,
        MessageOptions? options = null,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(content);
        var (bytes, large) = await PayloadContent.BeginAsync(
            content,
            MessageLimits.PayloadBytesMax,
            ct
        );
        var chosen = (options ?? MessageOptions.Default) with { Content = large };
        return await store.EnqueueAsync(function, bytes, chosen, ct);
    }

    /// <summary>Enqueues a text message for a function. The text is encoded as UTF-8.</summary>
    /// <param name="store">Store of the sender's app.</param>
    /// <param name="function">
    /// Address in the form <c>app/function</c>, or the name of a function in the store's app.
    /// </param>
    /// <param name="text">Payload of the message.</param>
    /// <param name="options">
    /// Delay, priority and keys of the message. If null, the message has normal priority, no delay
    /// and no keys.
    /// </param>
    /// <param name="ct">Cancels the operation, unless the commit has already started.</param>
    /// <exception cref="ArgumentException">The address, a key or the delay is invalid.</exception>
    public static ValueTask<CommitResult> EnqueueTextAsync(
        this IKvStore store,
        string function,
        string text,
        MessageOptions? options = null,
        CancellationToken ct = default
    ) => store.EnqueueAsync(function, Encoding.UTF8.GetBytes(text), options, ct);

    /// <summary>Enqueues a message with a JSON value for a function.</summary>
    /// <typeparam name="T">Type of the value.</typeparam>
    /// <param name="store">Store of the sender's app.</param>
    /// <param name="function">
    /// Address in the form <c>app/function</c>, or the name of a function in the store's app.
    /// </param>
    /// <param name="value">Payload of the message.</param>
    /// <param name="type">JSON metadata of the type.</param>
    /// <param name="options">
    /// Delay, priority and keys of the message. If null, the message has normal priority, no delay
    /// and no keys.
    /// </param>
    /// <param name="ct">Cancels the operation, unless the commit has already started.</param>
    /// <exception cref="ArgumentException">The address, a key or the delay is invalid.</exception>
    [OverloadResolutionPriority(-1)]
    public static ValueTask<CommitResult> EnqueueJsonAsync<T>(
        this IKvStore store,
        string function,
        T value,
        JsonTypeInfo<T> type,
        MessageOptions? options = null,
        CancellationToken ct = default
    ) =>
        store.EnqueueAsync(
            function,
            JsonCodec.WritePayload(value, type, LossPolicy.RefuseStale),
            MessageOptions.ForJson(options, new(value, type)),
            ct
        );

    /// <inheritdoc
    /// cref="EnqueueJsonAsync{T}(IKvStore, string, T, JsonTypeInfo{T}, MessageOptions?, CancellationToken)"/>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public static ValueTask<CommitResult> EnqueueJsonAsync<T>(
        this IKvStore store,
        string function,
        T value,
        MessageOptions? options = null,
        CancellationToken ct = default
    ) => store.EnqueueJsonAsync(function, value, WebJson.TypeOf<T>(), options, ct);

    /// <summary>Adds a message with a JSON value to a batch.</summary>
    /// <typeparam name="T">Type of the value.</typeparam>
    /// <param name="batch">The batch.</param>
    /// <param name="function">
    /// Address in the form <c>app/function</c>, or the name of a function in the same app.
    /// </param>
    /// <param name="value">Payload of the message.</param>
    /// <param name="type">JSON metadata of the type.</param>
    /// <param name="options">
    /// Delay, priority and keys of the message. If null, the message has normal priority, no delay
    /// and no keys.
    /// </param>
    /// <exception cref="ArgumentException">The address, a key or the delay is invalid.</exception>
    public static KvBatch EnqueueJson<T>(
        this KvBatch batch,
        string function,
        T value,
        JsonTypeInfo<T> type,
        MessageOptions? options = null
    )
    {
        ArgumentNullException.ThrowIfNull(batch);
        var payload = JsonCodec.WritePayload(value, type, batch.Losses);
        return batch.Enqueue(function, payload, MessageOptions.ForJson(options, new(value, type)));
    }

    /// <inheritdoc
    /// cref="EnqueueJson{T}(KvBatch, string, T, JsonTypeInfo{T}, MessageOptions?)"/>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public static KvBatch EnqueueJson<T>(
        this KvBatch batch,
        string function,
        T value,
        MessageOptions? options = null
    ) => batch.EnqueueJson(function, value, WebJson.TypeOf<T>(), options);
}
