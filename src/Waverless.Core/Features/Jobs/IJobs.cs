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
    /// <param name="payload">Payload of the function, up to the function's limit for bodies.</param>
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
        return EnqueueAsync(function, call.Payload, call.Complete(options), ct).AsTask();
    }

    /// <summary>
    /// Returns an id for a new job. Use the id with <see cref="KvBatch.EnqueueJob"/> to enqueue the job
    /// in the same commit as other writes.
    /// </summary>
    /// <remarks>
    /// An id stays valid if the app is repartitioned, or if the options lack the <c>PartitionKey</c> of the
    /// job. Lists then show the job with another partition number in its id, and a lookup can read every
    /// partition. Jobs without a partition key spread over the partitions by their id.
    /// </remarks>
    /// <param name="function">Function of the job, as <c>app/function</c>.</param>
    /// <param name="options">The options with which the job will be enqueued.</param>
    /// <exception cref="ArgumentException">The address or a key is invalid.</exception>
    string NewId(string function, JobOptions? options = null);

    /// <summary>
    /// Returns the status of a job. Null if there is no such job, or if its status is no longer kept.
    /// </summary>
    /// <remarks>
    /// The method waits up to 2 s for a job that it does not find. If a node stops while a job is running,
    /// the job stays <c>Running</c> until its next attempt has ended. Progress is stored at most twice a
    /// second.
    /// </remarks>
    /// <param name="id">Id of the job.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="StorageException">
    /// The node that has the job cannot be reached, or the store failed.
    /// </exception>
    ValueTask<Job?> FindAsync(string id, CancellationToken ct = default);

    /// <summary>
    /// Waits until a job has ended, and returns its status. Null if there is no such job.
    /// </summary>
    /// <remarks>
    /// After the host has stopped its functions, the method throws for a job that has not ended.
    /// </remarks>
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
    /// returns, the job succeeds only if the function takes no token or declares <c>AcceptPartialWork</c>.
    /// </summary>
    /// <remarks>
    /// A running job keeps its ordering key until its function ends. Any other job leaves its queue at once,
    /// and frees its quota and its ordering key. If its node stops or its partition moves at that moment, the
    /// job leaves a minute later.
    /// </remarks>
    /// <param name="id">Id of the job.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <returns>False if there is no such job, or if it has ended.</returns>
    /// <exception cref="KvWriteException">The store rejected the change.</exception>
    /// <exception cref="StorageException">
    /// The node that has the job cannot be reached, or the store failed.
    /// </exception>
    ValueTask<bool> CancelAsync(string id, CancellationToken ct = default);

    /// <summary>Returns a copy of this service that joins no transaction and commits at once.</summary>
    /// <remarks>
    /// <para>
    /// Its changes remain if the calling function fails, and repeat if it runs again.
    /// </para>
    /// <para>
    /// In a transaction, <c>CancelAsync</c> needs this copy, and so does finding or awaiting a job that the
    /// transaction has enqueued. Lists always show the committed state.
    /// </para>
    /// </remarks>
    IJobs OutsideTransaction() =>
        throw new NotSupportedException($"{GetType().Name} does not implement OutsideTransaction.");

    /// <summary>Returns a copy that enqueues jobs only if a transaction commits.</summary>
    /// <remarks>
    /// <para>
    /// Without this method, a send joins a transaction of a <c>DbContext</c> of its service scope, or of one
    /// that its callers have created with <c>IDbContextFactory</c>. A service that a singleton holds joins
    /// the open transaction of its callers or its HTTP request. In an execution strategy, the transaction
    /// belongs to the whole operation. Other code cannot join it, because a rollback would discard work that
    /// this code has reported as enqueued.
    /// </para>
    /// <para>
    /// Name the transaction if several are open, or if an <c>async</c> method that has returned began it.
    /// Otherwise, the send throws. If that method has also created the context, the send of a singleton
    /// commits at once, and logs warning 4601.
    /// </para>
    /// <para>
    /// A context of only <c>AddDbContext</c>, a pool or a factory cannot be joined, and its transaction makes
    /// a send throw. Outside a request, such a transaction is not seen if an <c>async</c> method has returned
    /// it, or if the context has <c>UseInternalServiceProvider</c>. If the host references the in-memory
    /// provider of EF Core, register the context before <c>AddWaverless</c>.
    /// </para>
    /// <para>
    /// A rollback to a savepoint discards the later work. A <c>TransactionScope</c> needs a context, and does
    /// not work with SQLite. If a save fails, the work of its <c>SavingChanges</c> interceptors is discarded,
    /// and a second save throws unless it enqueues again. The commit of a transaction with work throws if its
    /// context has unsaved changes.
    /// </para>
    /// <para>
    /// A send checks its target, its size and the backlog at once. With <c>UsePostgres</c>, the role needs
    /// <c>SELECT</c> and <c>INSERT</c> on <c>wv_record</c>, and the connection must have no open reader.
    /// </para>
    /// </remarks>
    /// <param name="transaction">An open Npgsql transaction in the database of <c>UsePostgres</c>.</param>
    /// <exception cref="InvalidOperationException">
    /// The host lacks <c>UsePostgres</c>, or the transaction has ended.
    /// </exception>
    IJobs InTransaction(DbTransaction transaction) =>
        throw new NotSupportedException($"{GetType().Name} does not implement InTransaction.");
}
