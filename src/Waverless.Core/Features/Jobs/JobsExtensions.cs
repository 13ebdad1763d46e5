using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json.Serialization.Metadata;
using Waverless.Kv;
using Waverless.Serialization;

namespace Waverless.Jobs;

/// <summary>Methods that enqueue jobs with text or JSON.</summary>
public static class JobsExtensions
{
    /// <summary>Enqueues a job whose payload is the content of a stream, and returns its id.</summary>
    /// <remarks>
    /// The call reads the stream to its end, and leaves it open. Content above 1 MiB is stored as an object,
    /// up to the function's limit for bodies. A function with a <see cref="Stream"/> parameter reads it piece
    /// by piece.
    /// </remarks>
    /// <param name="jobs">The job service.</param>
    /// <param name="function">Function to run, as <c>app/function</c>.</param>
    /// <param name="content">Payload of the function.</param>
    /// <param name="options">Delay, order and continuation. Null for the defaults.</param>
    /// <param name="ct">Cancels the call if the commit has not started yet.</param>
    /// <exception cref="ArgumentException">An address, a key or the delay is invalid.</exception>
    /// <exception cref="KvWriteException">The job was rejected.</exception>
    public static async ValueTask<string> EnqueueStreamAsync(
        this IJobs jobs,
        string function,
        Stream content,
        JobOptions? options = null,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(jobs);
        ArgumentNullException.ThrowIfNull(content);
        var (bytes, large) = await PayloadContent.BeginAsync(
            content,
            MessageLimits.PayloadBytesMax,
            ct
        );
        var chosen = (options ?? JobOptions.Default) with { Content = large };
        return await jobs.EnqueueAsync(function, bytes, chosen, ct);
    }

    /// <summary>Enqueues a job whose payload is UTF-8 text, and returns its id.</summary>
    /// <param name="jobs">The job service.</param>
    /// <param name="function">Function to run, as <c>app/function</c>.</param>
    /// <param name="text">Payload of the function.</param>
    /// <param name="options">
    /// Delay, order and continuation. Null to run the job as soon as possible.
    /// </param>
    /// <param name="ct">Cancels the call if the commit has not started yet.</param>
    /// <exception cref="ArgumentException">An address, a key or the delay is invalid.</exception>
    /// <exception cref="KvWriteException">The job was rejected.</exception>
    public static ValueTask<string> EnqueueTextAsync(
        this IJobs jobs,
        string function,
        string text,
        JobOptions? options = null,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(jobs);
        return jobs.EnqueueAsync(function, Encoding.UTF8.GetBytes(text), options, ct);
    }

    /// <summary>Enqueues a job whose payload is JSON, and returns its id.</summary>
    /// <typeparam name="T">Type of the value.</typeparam>
    /// <param name="jobs">The job service.</param>
    /// <param name="function">Function to run, as <c>app/function</c>.</param>
    /// <param name="value">Value to serialize.</param>
    /// <param name="type">JSON metadata of the type.</param>
    /// <param name="options">
    /// Delay, order and continuation. Null to run the job as soon as possible.
    /// </param>
    /// <param name="ct">Cancels the call if the commit has not started yet.</param>
    /// <exception cref="ArgumentException">An address, a key or the delay is invalid.</exception>
    /// <exception cref="KvWriteException">The job was rejected.</exception>
    [OverloadResolutionPriority(-1)]
    public static ValueTask<string> EnqueueJsonAsync<T>(
        this IJobs jobs,
        string function,
        T value,
        JsonTypeInfo<T> type,
        JobOptions? options = null,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(jobs);
        var payload = JsonCodec.WritePayload(value, type, LossPolicy.RefuseStale);
        return jobs.EnqueueAsync(
            function,
            payload,
            JobOptions.ForJson(options, new(value, type)),
            ct
        );
    }

    /// <inheritdoc
    /// cref="EnqueueJsonAsync{T}(IJobs, string, T, JsonTypeInfo{T}, JobOptions?, CancellationToken)"/>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public static ValueTask<string> EnqueueJsonAsync<T>(
        this IJobs jobs,
        string function,
        T value,
        JobOptions? options = null,
        CancellationToken ct = default
    ) => jobs.EnqueueJsonAsync(function, value, WebJson.TypeOf<T>(), options, ct);
}
