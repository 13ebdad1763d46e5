using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using Waverless.Jobs.Methods;
using Waverless.Kv;

namespace Waverless.Jobs;

/// <summary>
/// Runs functions as background jobs and tracks their status. Available through dependency injection.
/// It joins the transaction of a running function. Thread-safe.
/// </summary>
/// <remarks>
/// A job is a message with a status. The status is kept for 7 days after the job has ended, unless
/// <c>Waverless:JobRetention</c> sets another time.
/// </remarks>
public interface IJobs
{
    /// <summary>Enqueues a job and returns its id.</summary>
    /// <param name="function">Function to run, as <c>app/function</c>.</param>
    /// <param name="payload">Payload of the function, at most 1 MiB.</param>
    /// <param name="options">
    /// Delay, order and continuation. Null to run the job as soon as possible.
    /// </param>
    /// <param name="ct">Cancels the wait for the start of the commit.</param>
    /// <exception cref="ArgumentException">An address, a key or the delay is invalid.</exception>
    /// <exception cref="KvWriteException">
    /// The function is not deployed, the payload is too large, or the store rejected the job.
    /// </exception>
    /// <exception cref="StorageException">The store is closed or failed.</exception>
    ValueTask<string> EnqueueAsync(
        string function,
        ReadOnlyMemory<byte> payload = default,
        JobOptions? options = null,
        CancellationToken ct = default
    );

    /// <summary>Enqueues a method with its arguments, and returns the job's id.</summary>
    /// <param name="call">
    /// A call from the generated class of a service, such as <c>ScannerJobs.Scan(7)</c>.
    /// </param>
    /// <param name="options">
    /// Delay, order and continuation. Null to run the job as soon as possible.
    /// </param>
    /// <param name="ct">Cancels the call if the commit has not started yet.</param>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    /// <exception cref="KvWriteException">The job was rejected.</exception>
    [SuppressMessage(
        "Naming",
        "CA1716",
        Justification = "Callers pass the parameter by this name."
    )]
    Task<string> EnqueueAsync(
        JobCall call,
        JobOptions? options = null,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(call);
        var function = call.Function.ToString();
        return EnqueueAsync(function, call.Payload, JobOptions.ForJson(options), ct).AsTask();
    }

    /// <summary>
    /// Returns an id for a new job. Use the id with <see cref="KvBatch.EnqueueJob"/> to enqueue the job
    /// in the same commit as other writes.
    /// </summary>
    /// <param name="function">Function of the job, as <c>app/function</c>.</param>
    /// <param name="options">The options with which the job will be enqueued.</param>
    /// <exception cref="ArgumentException">The address or a key is invalid.</exception>
    string NewId(string function, JobOptions? options = null);

    /// <summary>
    /// Returns the status of a job. Null if there is no such job, or if its status is no longer kept.
    /// </summary>
    /// <param name="id">Id of the job.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="StorageException">
    /// The node that has the job cannot be reached, or the store failed.
    /// </exception>
    ValueTask<Job?> FindAsync(string id, CancellationToken ct = default);

    /// <summary>
    /// Waits until a job has ended, and returns its status. Null if there is no such job.
    /// </summary>
    /// <param name="id">Id of the job.</param>
    /// <param name="ct">Cancels the wait, but not the job.</param>
    /// <exception cref="StorageException">
    /// The node that has the job cannot be reached, or the store failed.
    /// </exception>
    ValueTask<Job?> WaitAsync(string id, CancellationToken ct = default);

    /// <summary>
    /// Returns a page of jobs, newest first. Jobs on nodes that are down are omitted.
    /// </summary>
    /// <param name="query">Selects the jobs. Null for all.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="ArgumentException">A value of the query is invalid.</exception>
    ValueTask<JobPage> ListAsync(JobQuery? query = null, CancellationToken ct = default);

    /// <summary>
    /// Cancels a job. A job that has not started never runs. If the function is running, its
    /// <see cref="CancellationToken"/> is cancelled, and the job is not retried. If the function still
    /// completes successfully, the job counts as succeeded.
    /// </summary>
    /// <param name="id">Id of the job.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <returns>False if there is no such job, or if it has ended.</returns>
    /// <exception cref="KvWriteException">The store rejected the change.</exception>
    /// <exception cref="StorageException">
    /// The node that has the job cannot be reached, or the store failed.
    /// </exception>
    ValueTask<bool> CancelAsync(string id, CancellationToken ct = default);

    /// <summary>Returns a copy of this service that joins no transaction and commits at once.</summary>
    /// <remarks>Its changes remain if the calling function fails, and repeat if it runs again.</remarks>
    IJobs OutsideTransaction() =>
        throw new NotSupportedException($"{GetType().Name} does not implement OutsideTransaction.");

    /// <summary>Returns a copy that enqueues jobs only if a transaction commits.</summary>
    /// <param name="transaction">An open Npgsql transaction in the database of <c>UsePostgres</c>.</param>
    /// <exception cref="InvalidOperationException">
    /// The host lacks <c>UsePostgres</c>, or the transaction has ended.
    /// </exception>
    IJobs InTransaction(DbTransaction transaction) =>
        throw new NotSupportedException($"{GetType().Name} does not implement InTransaction.");
}
