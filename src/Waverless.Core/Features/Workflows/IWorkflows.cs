using System.Data.Common;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>
/// Starts workflows, sends events to them and reads their status. Get this service through
/// dependency injection. It joins the transaction of a running function. Thread-safe.
/// </summary>
/// <remarks>
/// <para>
/// A workflow is identified by its function (<c>app/function</c>) and its id. The status of an
/// ended workflow is kept for <c>Waverless:JobRetention</c>, 7 days by default.
/// </para>
/// <para>
/// A start with a used id and another input throws <c>KvWriteException</c> in host code, and
/// <c>InvocationRefusedException</c> in a function, workflow or step. <c>StartOrRaiseAsync</c> and
/// <c>RestartIfEnded</c> leave the id to an open run, whatever its input. A start is not compared if it has a
/// <c>Delay</c> and is queued behind the first start, or if it comes during the <c>Delay</c> of a run that a
/// function has started.
/// </para>
/// </remarks>
public interface IWorkflows
{
    /// <summary>Starts a workflow and returns its id.</summary>
    /// <param name="function">Function with the workflow's code, as <c>app/function</c>.</param>
    /// <param name="input">Input of the workflow, at most 8 MiB.</param>
    /// <param name="options">Id and delay. Null for a new id and no delay.</param>
    /// <param name="ct">Cancels the wait for the start of the commit.</param>
    /// <exception cref="ArgumentException">
    /// The address, the id or the delay is invalid, or the id belongs to another partition key.
    /// </exception>
    /// <exception cref="KvWriteException">
    /// The store rejected the workflow, or <c>StartAsync</c> found the id in use with another input.
    /// </exception>
    /// <exception cref="StorageException">The store is closed or failed.</exception>
    ValueTask<string> StartAsync(
        string function,
        ReadOnlyMemory<byte> input = default,
        WorkflowOptions? options = null,
        CancellationToken ct = default
    );

    /// <summary>Starts a workflow. Returns false if a workflow with the same id exists.</summary>
    /// <remarks>
    /// Returns false while the workflow cleans up. Waits up to 30 s for an earlier termination, and then
    /// throws a <c>TimeoutException</c>.
    /// </remarks>
    /// <param name="function">Function with the workflow's code, as <c>app/function</c>.</param>
    /// <param name="input">Input of the workflow, at most 8 MiB.</param>
    /// <param name="options">Id and delay.</param>
    /// <param name="ct">Cancels the wait for the start of the commit.</param>
    /// <inheritdoc cref="StartAsync" path="/exception"/>
    ValueTask<bool> TryStartAsync(
        string function,
        ReadOnlyMemory<byte> input,
        WorkflowOptions options,
        CancellationToken ct = default
    ) =>
        throw new NotSupportedException(
            $"{GetType().Name} does not implement {nameof(TryStartAsync)}."
        );

    /// <summary>
    /// Returns the status of a workflow. Null if there is no such workflow, or if its status is no longer
    /// kept.
    /// </summary>
    /// <param name="function">Function with the workflow's code.</param>
    /// <param name="id">Id of the workflow.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="StorageException">The node that owns the workflow cannot be reached.</exception>
    ValueTask<Workflow?> FindAsync(string function, string id, CancellationToken ct = default);

    /// <summary>
    /// Waits until a workflow has ended, and returns its status. Null if there is no such workflow.
    /// </summary>
    /// <param name="function">Function with the workflow's code.</param>
    /// <param name="id">Id of the workflow.</param>
    /// <param name="ct">Cancels the wait, but not the workflow.</param>
    /// <exception cref="StorageException">The node that owns the workflow cannot be reached.</exception>
    ValueTask<Workflow?> WaitAsync(string function, string id, CancellationToken ct = default);

    /// <summary>Returns the steps and events of a workflow. Null if there is no such workflow.</summary>
    /// <param name="function">Function with the workflow's code.</param>
    /// <param name="id">Id of the workflow.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="StorageException">The node that owns the workflow cannot be reached.</exception>
    ValueTask<IReadOnlyList<WorkflowStep>?> ReadHistoryAsync(
        string function,
        string id,
        CancellationToken ct = default
    );

    /// <summary>Returns a page of workflows. Workflows on nodes that are down are omitted.</summary>
    /// <param name="query">Selects the workflows. Null for all.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="ArgumentException">A value of the query is invalid.</exception>
    ValueTask<WorkflowPage> ListAsync(WorkflowQuery? query = null, CancellationToken ct = default);

    /// <summary>Sends an event to a workflow, which can wait for it now or later.</summary>
    /// <param name="function">Function with the workflow's code.</param>
    /// <param name="id">Id of the workflow.</param>
    /// <param name="name">Name of the event.</param>
    /// <param name="data">Data of the event, at most 8 MiB.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <returns>False if there is no such workflow, or if it has ended.</returns>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    /// <exception cref="KvWriteException">The store rejected the event.</exception>
    /// <exception cref="StorageException">The node that owns the workflow cannot be reached.</exception>
    ValueTask<bool> RaiseEventAsync(
        string function,
        string id,
        string name,
        ReadOnlyMemory<byte> data = default,
        CancellationToken ct = default
    );

    /// <summary>Sends an event to a workflow, and starts the workflow unless it is running.</summary>
    /// <remarks>
    /// <para>
    /// If the open run ends without reading the event, a new run gets the event. If the run that the event
    /// has started does not read it, the event becomes a dead letter. So does an unread event at a later
    /// cancellation or termination.
    /// </para>
    /// <para>
    /// A new run also gets all later unread events, in order. It replaces the status, result and history of
    /// the ended run, so store results in a step. The request counts as a start for quotas. The history
    /// stores the input with each event, so keep the input small.
    /// </para>
    /// </remarks>
    /// <param name="function">Function with the workflow's code.</param>
    /// <param name="id">Id of the workflow.</param>
    /// <param name="input">Input of a new run, at most 8 MiB. An open run keeps its input.</param>
    /// <param name="name">Name of the event.</param>
    /// <param name="data">Data of the event, at most 1 MiB.</param>
    /// <param name="options">Partition key and fairness key. Null for the defaults.</param>
    /// <param name="ct">Cancels the wait for the start of the commit.</param>
    /// <exception cref="ArgumentException">
    /// An argument is invalid, the options have a delay, or the id belongs to another partition key.
    /// </exception>
    /// <exception cref="KvWriteException">The store rejected the event.</exception>
    /// <exception cref="StorageException">The node that owns the workflow cannot be reached.</exception>
    ValueTask StartOrRaiseAsync(
        string function,
        string id,
        ReadOnlyMemory<byte> input,
        string name,
        ReadOnlyMemory<byte> data = default,
        WorkflowOptions? options = null,
        CancellationToken ct = default
    ) => throw new NotSupportedException($"{GetType().Name} does not implement StartOrRaiseAsync.");

    /// <summary>
    /// Cancels a workflow and its child workflows. Running steps and calls finish first. Then all
    /// operations that the workflow awaits throw an <see cref="OperationCanceledException"/>, and the
    /// workflow's compensations run. A workflow that ends before the request has reached it keeps its
    /// result.
    /// </summary>
    /// <param name="function">Function with the workflow's code.</param>
    /// <param name="id">Id of the workflow.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <returns>False if there is no such workflow, or if it has ended.</returns>
    /// <exception cref="KvWriteException">The store rejected the change.</exception>
    /// <exception cref="StorageException">The node that owns the workflow cannot be reached.</exception>
    ValueTask<bool> CancelAsync(string function, string id, CancellationToken ct = default);

    /// <summary>Sends a request to a workflow, and waits for its reply.</summary>
    /// <remarks>
    /// <para>
    /// The workflow receives the request with <c>WaitForRequest</c>.
    /// </para>
    /// <para>
    /// The outcome is kept for <c>Waverless:JobRetention</c>, also after <c>ContinueAsNew</c> or the end of
    /// the workflow. Later, the request id can count as new. If a retry repeats a reply, the new reply
    /// replaces the old one. A request uses two steps of the history, which omits the reply's data.
    /// </para>
    /// <para>
    /// The call keeps waiting while the workflow is paused, needs attention or does not wait for the name,
    /// while the request is a dead letter, and while the node restarts. In a function or step, use
    /// <c>OutsideTransaction</c> and a request id, because a request cannot be rolled back.
    /// </para>
    /// </remarks>
    /// <param name="function">Function with the workflow's code.</param>
    /// <param name="id">Id of the workflow.</param>
    /// <param name="name">Name of the request.</param>
    /// <param name="data">Data of the request as JSON. With the request id, at most 1 MiB.</param>
    /// <param name="requestId">
    /// The workflow receives each id once, and all calls with the id get the same reply. Null for a new id.
    /// </param>
    /// <param name="ct">Cancels the wait, but not the request.</param>
    /// <exception cref="WorkflowRequestFailedException">The request was refused, or has no reply.</exception>
    /// <exception cref="ArgumentException">The name, the data or the request id is invalid.</exception>
    /// <exception cref="InvalidOperationException">The calling code has a transaction.</exception>
    /// <exception cref="KvWriteException">The store rejected the request.</exception>
    /// <exception cref="StorageException">The workflow cannot be reached, or this host stops.</exception>
    ValueTask<ReadOnlyMemory<byte>> RequestReplyAsync(
        string function,
        string id,
        string name,
        ReadOnlyMemory<byte> data = default,
        string? requestId = null,
        CancellationToken ct = default
    ) => throw new NotSupportedException($"{GetType().Name} does not implement RequestReplyAsync.");

    /// <summary>Ends a workflow without running its code or its compensations.</summary>
    /// <remarks>
    /// <para>
    /// Also lets a workflow with <see cref="Workflow.HasFailedCompensation"/> expire.
    /// </para>
    /// <para>
    /// The children end too, and waiting calls are removed. The tokens of running steps are cancelled, but
    /// the termination does not wait for these steps.
    /// </para>
    /// </remarks>
    /// <param name="function">Function with the workflow's code.</param>
    /// <param name="id">Id of the workflow.</param>
    /// <param name="reason">Text for <see cref="Workflow.Error"/>. Null for none.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <returns>False if there is no such workflow, or if it has ended and will expire.</returns>
    /// <exception cref="KvWriteException">The store rejected the change.</exception>
    /// <exception cref="StorageException">The node that owns the workflow cannot be reached.</exception>
    ValueTask<bool> TerminateAsync(
        string function,
        string id,
        string? reason = null,
        CancellationToken ct = default
    );

    /// <summary>
    /// Runs a workflow again from one of its steps, even if it has ended. The results of earlier steps are
    /// kept. The results of the given step and all later steps are removed. Their effects are not undone.
    /// </summary>
    /// <remarks>
    /// <para>
    /// If a compensation of <c>OnFailure</c> has run, step 0 gives new ids to every step that it may have
    /// undone. Another step is accepted only if it is the first of those steps, and no later one has used an
    /// id. Otherwise, use <see cref="RetryUndoneAsync"/>.
    /// </para>
    /// <para>
    /// The children and waiting calls of the repeated steps end. If a compensation has failed, first retry
    /// from its failed step. The retry is not refused if a repeated child was terminated or has a failed
    /// compensation, so undo the effects of that child first. <c>PlanRetryAsync</c> reports it.
    /// </para>
    /// </remarks>
    /// <param name="function">Function with the workflow's code.</param>
    /// <param name="id">Id of the workflow.</param>
    /// <param name="step">
    /// <see cref="WorkflowStep.Number"/> of the step. 0 to run the workflow from its start. Null to check
    /// again whether the code matches the history, without removing steps.
    /// </param>
    /// <param name="input">New input of the workflow. Null to keep the input.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <returns>
    /// False if there is no such workflow or step, or if the workflow has ended and no step is given.
    /// </returns>
    /// <exception cref="ArgumentException">
    /// Compensations have undone steps before the given one, the undone steps must be listed with
    /// <see cref="RetryUndoneAsync"/>, or <paramref name="step"/> is null although there is an
    /// <paramref name="input"/> or a compensation still lacks its result.
    /// </exception>
    /// <exception cref="KvWriteException">The store rejected the change.</exception>
    /// <exception cref="StorageException">The node that owns the workflow cannot be reached.</exception>
    ValueTask<bool> RetryAsync(
        string function,
        string id,
        long? step = null,
        ReadOnlyMemory<byte>? input = null,
        CancellationToken ct = default
    );

    /// <summary>
    /// Like <see cref="RetryAsync"/>, but names the steps that the compensations of <c>OnFailure</c> have
    /// undone. These steps get new ids, as do the undone steps of <c>Compensable</c>.
    /// </summary>
    /// <param name="function">Function with the workflow's code.</param>
    /// <param name="id">Id of the workflow.</param>
    /// <param name="undone">Numbers of the steps. Empty if these compensations have undone no step.</param>
    /// <param name="step">First step to repeat. Null for the first undone or failed step.</param>
    /// <param name="input">New input of the workflow. Null to keep the input.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <returns>False if there is no such workflow, or if it has no step <paramref name="step"/>.</returns>
    /// <exception cref="ArgumentException">
    /// A named step cannot have been undone, the retry would keep an undone step, or the history does not
    /// decide the first step.
    /// </exception>
    /// <exception cref="KvWriteException">The store rejected the change.</exception>
    /// <exception cref="StorageException">The node that owns the workflow cannot be reached.</exception>
    ValueTask<bool> RetryUndoneAsync(
        string function,
        string id,
        IReadOnlyCollection<long> undone,
        long? step = null,
        ReadOnlyMemory<byte>? input = null,
        CancellationToken ct = default
    ) => throw new NotSupportedException($"{GetType().Name} does not implement RetryUndoneAsync.");

    /// <summary>Returns a copy of this service that joins no transaction and commits at once.</summary>
    /// <remarks>
    /// <para>
    /// Its changes remain if the calling function fails, and repeat if it runs again.
    /// </para>
    /// <para>
    /// In a transaction, these operations need the copy: <c>TryStartAsync</c>, <c>RetryAsync</c>, finding a
    /// workflow that the transaction has started, and awaiting one that it has started or signaled.
    /// </para>
    /// </remarks>
    IWorkflows OutsideTransaction() =>
        throw new NotSupportedException($"{GetType().Name} does not implement OutsideTransaction.");

    /// <summary>Returns a copy that starts and signals workflows only if a transaction commits.</summary>
    /// <param name="transaction">An open Npgsql transaction in the database of <c>UsePostgres</c>.</param>
    /// <exception cref="InvalidOperationException">
    /// The host lacks <c>UsePostgres</c>, or the transaction has ended.
    /// </exception>
    IWorkflows InTransaction(DbTransaction transaction) =>
        throw new NotSupportedException($"{GetType().Name} does not implement InTransaction.");
}
