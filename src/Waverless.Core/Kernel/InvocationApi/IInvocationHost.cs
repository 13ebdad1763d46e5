using System.Buffers;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Jobs;
using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>
/// Gives a running function access to keys, locks, messages and other functions. Every call is
/// checked against the function's manifest. Not thread-safe: an invocation can make only one call
/// at a time. The host cannot be used after the invocation has ended.
/// </summary>
/// <remarks>
/// A refused call throws <see cref="InvocationRefusedException"/>. If the function does not catch the
/// exception, the invocation ends with the exception's status. If the runtime does not support
/// exceptions, it stops the function with a trap.
/// </remarks>
public interface IInvocationHost
{
    /// <summary>
    /// Reports that the instance has started and that the function's own code is about to run. If a
    /// runtime does not call this method, its cold starts do not appear in the metrics, and an
    /// asynchronous run counts against named rates from its end.
    /// </summary>
    void InstanceReady() { }

    /// <summary>
    /// Reads a key. Includes the invocation's own writes.
    /// </summary>
    /// <param name="key">
    /// A key that matches a pattern with <c>get</c> in the manifest, or the key that triggered the
    /// function.
    /// </param>
    /// <param name="into">Buffer that receives the value if the key exists.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="InvocationRefusedException">
    /// The manifest does not allow the read, or the store failed.
    /// </exception>
    ValueTask<KvRead> GetAsync(KvKey key, IBufferWriter<byte> into, CancellationToken ct);

    /// <summary>Reads several keys. All keys of a partition come from the same snapshot.</summary>
    /// <remarks>
    /// The default implementation does not use a snapshot. It calls <see cref="GetAsync"/> for each
    /// key in turn.
    /// </remarks>
    /// <param name="keys">Keys that the function can read with <see cref="GetAsync"/>.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <returns>The entries in the order of the keys. Null for keys that do not exist.</returns>
    /// <exception cref="InvocationRefusedException">
    /// The manifest does not allow a read, or the store failed.
    /// </exception>
    ValueTask<IReadOnlyList<KvEntry?>> GetManyAsync(
        IReadOnlyCollection<KvKey> keys,
        CancellationToken ct
    ) => SnapshotReads.ReadEachAsync(keys, (key, into) => GetAsync(key, into, ct));

    /// <summary>Reads a page of keys. Keys that the function may not read are omitted.</summary>
    /// <param name="range">Range of keys, within the literal prefix of a declared pattern.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="InvocationRefusedException">
    /// The manifest does not allow the read, or the store failed.
    /// </exception>
    ValueTask<KvPage> ScanAsync(KvRange range, CancellationToken ct);

    /// <summary>
    /// Opens the value of a key to read it in parts. The value can be a blob or any other value.
    /// Returns null if the key does not exist. Includes the invocation's own writes, and counts as
    /// a read of the key. The reader is valid until the invocation ends.
    /// </summary>
    /// <param name="key">A key that the function can read with <see cref="GetAsync"/>.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="InvocationRefusedException">
    /// The manifest does not allow the read, another commit has changed the key, or the store
    /// failed.
    /// </exception>
    ValueTask<KvBlobReader?> OpenBlobReadAsync(KvKey key, CancellationToken ct) =>
        throw new NotSupportedException("This host does not support blobs.");

    /// <summary>
    /// Opens a writer for a blob. The data is stored immediately, but readers cannot see it yet.
    /// </summary>
    /// <remarks>
    /// To make the blob the value of the key, commit a batch with
    /// <see cref="KvBatch.SetBlob(KvBlob)"/>. With <c>commit: atomic</c>, the blob becomes visible
    /// when the function ends. After the invocation, the blob is deleted if no key refers to it.
    /// </remarks>
    /// <param name="key">A key that matches a pattern with <c>set</c> in the manifest.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="InvocationRefusedException">
    /// The manifest does not allow the write, or the key belongs to another partition.
    /// </exception>
    ValueTask<KvBlobWriter> OpenBlobWriteAsync(KvKey key, CancellationToken ct) =>
        throw new NotSupportedException("This host does not support blobs.");

    /// <summary>
    /// Writes a batch. With <c>commit: immediate</c>, the batch is committed immediately. With
    /// <c>commit: atomic</c>, the writes are buffered until the function ends.
    /// </summary>
    /// <remarks>
    /// The conditions of a buffered batch are checked twice: now, against the data that the function
    /// sees, and again in the final commit. The result for a buffered batch has the revision number
    /// 0, because the revision is not yet known.
    /// </remarks>
    /// <param name="batch">
    /// Batch to write. The caller can clear and reuse it after this method has completed.
    /// </param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="InvocationRefusedException">
    /// The manifest does not allow a write, the keys belong to several partitions, the batch is too
    /// large, a message cannot be delivered, or the store is overloaded, full or failed. A
    /// condition that is not met does not throw: it is reported in the result.
    /// </exception>
    ValueTask<CommitResult> CommitAsync(KvBatch batch, CancellationToken ct);

    /// <summary>
    /// Acquires a lock on a key. Requests are granted in order and wait no longer than the
    /// deadline.
    /// </summary>
    /// <remarks>
    /// The lock is renewed while the invocation runs. All later commits of the invocation require
    /// the lock. If the lock is lost, the invocation ends with
    /// <see cref="InvocationStatus.LockLost"/>. With <c>commit: atomic</c>, releasing the lock
    /// takes effect only at the commit.
    /// </remarks>
    /// <param name="key">
    /// A key that matches a pattern in the manifest: with <c>set</c> for a write lock, with
    /// <c>get</c> for a read lock.
    /// </param>
    /// <param name="mode">Write locks are exclusive. Read locks can be shared.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="InvocationRefusedException">
    /// The manifest does not allow the lock, the wait timed out, the invocation holds too many
    /// locks, an atomic function locks a key of another partition, or the store failed.
    /// </exception>
    ValueTask<LockGrant> LockAsync(KvKey key, LockMode mode, CancellationToken ct);

    /// <summary>
    /// Releases a lock. The end of the invocation releases all remaining locks.
    /// </summary>
    /// <param name="lockId">Id of the lock, from <see cref="LockAsync"/>.</param>
    /// <returns>False if the invocation does not hold the lock.</returns>
    bool Unlock(int lockId);

    /// <summary>
    /// Calls another function and waits for its response. The called function inherits the deadline
    /// and the trace.
    /// </summary>
    /// <param name="function">A function that declares <c>rpc</c>.</param>
    /// <param name="payload">Payload of the call.</param>
    /// <param name="idempotencyKey">
    /// Idempotency key. Calls by the same app to the same function with the same key run only once.
    /// Null for none.
    /// </param>
    /// <param name="ct">Cancels the call.</param>
    ValueTask<InvocationResult> CallAsync(
        FunctionAddress function,
        Payload payload,
        string? idempotencyKey,
        CancellationToken ct
    );

    /// <summary>Calls another function with a partition key, and waits for its response.</summary>
    /// <param name="function">A function that declares <c>rpc</c>.</param>
    /// <param name="payload">Payload of the call.</param>
    /// <param name="idempotencyKey">Idempotency key. Null for none.</param>
    /// <param name="partitionKey">Partition key of the call. Null for the declared or inherited key.</param>
    /// <param name="ct">Cancels the call.</param>
    ValueTask<InvocationResult> CallAsync(
        FunctionAddress function,
        Payload payload,
        string? idempotencyKey,
        string? partitionKey,
        CancellationToken ct
    ) =>
        partitionKey is null
            ? CallAsync(function, payload, idempotencyKey, ct)
            : throw new NotSupportedException("This host does not support partition keys.");

    /// <summary>
    /// Streams the HTTP request of an invocation with <see cref="Invocation.IsDirect"/> to the app's
    /// server, and the response to the client. The server can use the other members in the meantime.
    /// </summary>
    /// <param name="server">Server of the app.</param>
    /// <param name="callId">
    /// Number that the server receives in the header <c>Waverless-Call</c>, to identify the invocation.
    /// Must not be 0.
    /// </param>
    /// <param name="ct">Aborts the request and the response.</param>
    /// <returns>The result of the invocation. It is completed regardless of the HTTP status.</returns>
    /// <exception cref="InvalidOperationException">
    /// The invocation is not direct, or its request has already been forwarded.
    /// </exception>
    /// <exception cref="OperationCanceledException">
    /// The token was cancelled, or the response did not start by <see cref="Invocation.ResponseDeadline"/>.
    /// </exception>
    ValueTask<InvocationResult> ForwardHttpAsync(
        AppServer server,
        ulong callId,
        CancellationToken ct
    ) => throw new NotSupportedException("This host does not support 'call: direct'.");

    /// <summary>
    /// Lets other synchronous functions use the processor if any are waiting. A synchronous runtime that
    /// enforces deadlines calls this method every few milliseconds while a function computes.
    /// </summary>
    void Yield() { }

    /// <summary>
    /// Writes a message to the function's log. The limits are 8 KiB per message and 1 MiB per
    /// invocation. Longer text is truncated.
    /// </summary>
    /// <param name="level">Severity of the message.</param>
    /// <param name="message">Text of the message.</param>
    void Log(LogLevel level, string message);

    /// <summary>Returns an id for <see cref="KvBatch.EnqueueJob"/>.</summary>
    /// <param name="function">Address of the job's function, or its name in the same app.</param>
    /// <param name="options">Options of the job.</param>
    /// <param name="payload">Payload of the job, which can contain its partition key.</param>
    /// <exception cref="ArgumentException">The address or a key is invalid.</exception>
    string NewJobId(string function, JobOptions options, ReadOnlyMemory<byte> payload) =>
        throw new NotSupportedException("This host does not support jobs.");

    /// <summary>
    /// Stores the progress of a job. Has no effect if the invocation is not a job.
    /// </summary>
    /// <param name="value">Progress from 0 to 1.</param>
    /// <param name="text">Text that describes the progress. Null if there is none.</param>
    void ReportProgress(double value, string? text)
    {
        // Does nothing by default, because not every host supports jobs.
    }

    /// <summary>
    /// Blocks the current thread until a call by a synchronous guest has completed. Other guests
    /// can use the processor in the meantime. Asynchronous runtimes do not use this method.
    /// </summary>
    /// <typeparam name="T">Type of the call's result.</typeparam>
    /// <param name="call">A call of a method of this host.</param>
    /// <returns>The result of the call. An exception of the call is rethrown.</returns>
    T Wait<T>(ValueTask<T> call);
}
