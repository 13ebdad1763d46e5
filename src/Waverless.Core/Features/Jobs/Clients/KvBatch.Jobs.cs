using Waverless.Jobs;

namespace Waverless.Kv;

public sealed partial class KvBatch
{
    /// <summary>Enqueues a job. The function runs after the commit.</summary>
    /// <param name="id">
    /// A new id that <see cref="IJobs.NewId"/> created for the same function and options.
    /// </param>
    /// <param name="function">
    /// Function of the job, as <c>app/function</c>. A name without an app refers to the app for which
    /// <paramref name="id"/> was created.
    /// </param>
    /// <param name="payload">Payload of the job. The bytes are copied.</param>
    /// <param name="options">
    /// Delay, order and continuation, without an idempotency key. Null to run the job as soon as
    /// possible.
    /// </param>
    /// <exception cref="ArgumentException">
    /// The id, an address, a key or the delay is invalid, or the options have an idempotency key.
    /// </exception>
    public KvBatch EnqueueJob(
        string id,
        string function,
        ReadOnlySpan<byte> payload,
        JobOptions? options = null
    ) => this.AddJob(id, function, payload, options, isNewId: false);
}
