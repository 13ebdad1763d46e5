using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json.Serialization.Metadata;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Serialization;

namespace Waverless.Runtime;

/// <summary>
/// Extension methods for enqueueing jobs. A job is enqueued when the function's writes are committed.
/// </summary>
public static class FunctionContextJobExtensions
{
    /// <summary>Enqueues a job and returns its id.</summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="function">
    /// Function that runs the job, as <c>app/function</c>. Within the same app, the function's name
    /// is enough. The function must receive messages, and the caller must declare it with
    /// <c>Sends</c>.
    /// </param>
    /// <param name="payload">Payload of the job. It is copied.</param>
    /// <param name="options">
    /// Delay, order and continuation. Null to run the job as soon as possible.
    /// </param>
    /// <exception cref="ArgumentException">
    /// An address, a key or the delay is not valid, or the job has an idempotency key.
    /// </exception>
    /// <exception cref="InvocationRefusedException">
    /// The receiver is not declared or not deployed, the payload is too large, there are too many
    /// messages, or the store is full.
    /// </exception>
    public static async ValueTask<string> EnqueueJobAsync(
        this FunctionContext context,
        string function,
        ReadOnlyMemory<byte> payload = default,
        JobOptions? options = null
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        var chosen = options ?? JobOptions.Default;
        var id = context.Host.NewJobId(function, chosen, payload);
        if (
            chosen.IdempotencyKey is not null
            && context.Host is InvocationHost node
            && JobId.TryParse(id, out var parsed)
        )
        {
            context.Resources.DemandCarriedUnchanged();
            await context.Gate.WaitAsync(context.Address);
            try
            {
                return await IdempotentJobs
                    .Of(node.Run)
                    .EnqueueAsync(
                        JobMessage.Create(parsed, function, payload.ToArray(), chosen),
                        context.Resources.WaitToken
                    );
            }
            finally
            {
                context.Gate.Leave();
            }
        }

        var batch = new KvBatch().AddJob(id, function, payload.Span, chosen, isNewId: true);
        var result = await context.CommitAsync(batch);
        return result.IsCommitted
            ? id
            : throw CommitFailures.ToException(
                result,
                $"A job of '{context.Address}' could not be enqueued: "
                    + (result.Reason ?? "the result of the commit is unknown.")
            );
    }

    /// <summary>Enqueues a job whose payload is the content of a stream, and returns its id.</summary>
    /// <remarks>
    /// The call reads the stream to its end, and leaves it open. Content above 1 MiB is stored as an object,
    /// up to the function's limit for bodies. A function with a <see cref="Stream"/> parameter reads it piece
    /// by piece.
    /// </remarks>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="function">Address as <c>app/function</c>, or a function of the same app.</param>
    /// <param name="content">Payload of the function.</param>
    /// <param name="options">Delay, order and continuation. Null for the defaults.</param>
    /// <exception cref="InvocationRefusedException">The job was rejected.</exception>
    public static async ValueTask<string> EnqueueStreamJobAsync(
        this FunctionContext context,
        string function,
        Stream content,
        JobOptions? options = null
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(content);
        var (bytes, large) = await PayloadContent.BeginAsync(
            content,
            MessageLimits.PayloadBytesMax,
            context.NodeToken
        );
        var chosen = (options ?? JobOptions.Default) with { Content = large };
        return await context.EnqueueJobAsync(function, bytes, chosen);
    }

    /// <summary>Enqueues a job whose payload is UTF-8 text.</summary>
    /// <inheritdoc cref="EnqueueJobAsync"/>
    public static ValueTask<string> EnqueueTextJobAsync(
        this FunctionContext context,
        string function,
        string text,
        JobOptions? options = null
    ) => context.EnqueueJobAsync(function, Encoding.UTF8.GetBytes(text), options);

    /// <summary>Enqueues a job whose payload is JSON.</summary>
    /// <typeparam name="T">Type of the value.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="function">Function declared with <c>Sends</c>.</param>
    /// <param name="value">Value to serialize.</param>
    /// <param name="type">JSON metadata of the type.</param>
    /// <param name="options">
    /// Delay, order and continuation. Null to run the job as soon as possible.
    /// </param>
    /// <inheritdoc cref="EnqueueJobAsync" path="/exception"/>
    public static ValueTask<string> EnqueueJsonJobAsync<T>(
        this FunctionContext context,
        string function,
        T value,
        JsonTypeInfo<T> type,
        JobOptions? options = null
    ) =>
        context.EnqueueJobAsync(
            function,
            JsonCodec.WritePayload(value, type, LossPolicy.RefuseStale),
            JobOptions.ForJson(options, new(value, type))
        );

    /// <inheritdoc
    /// cref="EnqueueJsonJobAsync{T}(FunctionContext, string, T, JsonTypeInfo{T}, JobOptions?)"/>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public static ValueTask<string> EnqueueJsonJobAsync<T>(
        this FunctionContext context,
        string function,
        T value,
        JobOptions? options = null
    ) => context.EnqueueJsonJobAsync(function, value, WebJson.TypeOf<T>(), options);
}
