using Waverless.Apps;
using Waverless.Events;
using Waverless.Flow;
using Waverless.History;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Runtime.Middleware;
using Waverless.Sql;

namespace Waverless.Workflows;

/// <summary>Services of a node that workflows use.</summary>
internal interface IWorkflowHost
{
    /// <summary>Deployed apps.</summary>
    CatalogSnapshot Catalog { get; }

    /// <summary>Null if the host has no middleware.</summary>
    MiddlewarePipeline? Middleware { get; }

    /// <summary>Clock of the node.</summary>
    TimeProvider Time { get; }

    /// <summary>Computes the delay before a failed step runs again.</summary>
    RetryPolicy Retries { get; }

    /// <summary>Creates ids for workflows, and provides the retention time of their records.</summary>
    JobRecords Records { get; }

    /// <summary>Storage engine that contains the workflow records.</summary>
    IStorageEngine Engine { get; }

    /// <summary>Revision of the commit that contains the event of the invocation.</summary>
    ulong EventRevision { get; }

    /// <summary>The event and its lane. Null after the invocation, or if another node owns it.</summary>
    (FunctionLane Lane, PendingEvent Event)? Source { get; }

    /// <summary>Name to which the event was sent, which can be a former name.</summary>
    FunctionAddress Target { get; }

    /// <summary>Metrics and log entries of workflows.</summary>
    WorkflowReports Reports { get; }

    /// <summary>Queues of the steps that wait for named limits.</summary>
    Lazy<StepQueues> StepQueues { get; }

    /// <summary>Returns a function that tries once to send a message, also after the invocation.</summary>
    Func<Task> CreateSender(Message message);

    /// <summary>Runs an action after the invocation's final commit, if that commit succeeds.</summary>
    void OnCommitted(Action action);

    /// <inheritdoc cref="JobRuns.NotifyChanged"/>
    void Signal(JobId id);

    /// <summary>Converts a failure of the store to the error of the invocation.</summary>
    InvocationRefusedException ToException(StorageException failure);

    /// <summary>Masks further values in the log lines that the history will store.</summary>
    /// <param name="secretsOf">Returns the values. Called only if there are lines.</param>
    void MaskLines(Func<InvocationSecrets> secretsOf);

    /// <summary>The workflow's function, or the function that starts a workflow.</summary>
    DeployedFunction Function { get; }

    /// <summary>Context with the tenant of the function, or of its current <c>TenantScope</c>.</summary>
    WorkContext TenantContext { get; }

    /// <summary>Commits system records of any partition. Returns false if a condition failed.</summary>
    /// <exception cref="InvocationRefusedException">The store rejected the commit.</exception>
    ValueTask<bool> TryCommitAsync(PartitionId partition, Commit commit);

    /// <summary>Throws if the function may not commit a batch.</summary>
    /// <exception cref="InvocationRefusedException">The batch is not allowed.</exception>
    void DemandAccess(KvBatch batch);

    /// <summary>
    /// Commits a batch immediately, even though an atomic function normally commits only when it
    /// ends. This commit does not complete the event that started the function.
    /// </summary>
    /// <param name="batch">Writes and messages.</param>
    /// <param name="transaction">Database transaction that is part of the commit. Null for none.</param>
    /// <param name="step">The step whose writes are part of the commit. Null for none.</param>
    /// <exception cref="InvocationRefusedException">The batch was not committed.</exception>
    ValueTask CheckpointAsync(
        KvBatch batch,
        ISharedTransaction? transaction,
        IStepTransaction? step = null
    );

    /// <summary>Begins the transaction of one attempt of a step.</summary>
    IStepTransaction BeginStep(NestedStrand strand, CancellationToken ct);

    /// <summary>Makes the turn run again, without using an attempt. Throw the result.</summary>
    InvocationRefusedException MarkConflicted();

    /// <summary>Replaces the fairness key and the priority that the turn passes on.</summary>
    void SetContext(in WorkContext context);

    /// <summary>The pauses that operators have set.</summary>
    FlowRules Rules { get; }
}

/// <summary>The reads, writes and locks of one attempt of a step. Disposal discards them.</summary>
internal interface IStepTransaction : IDisposable
{
    IInvocationHost Host { get; }

    bool HasWrites { get; }

    bool IsConflicted { get; }

    void MarkConflicted();

    /// <inheritdoc cref="Transactions.Transaction.FindConflictAsync" path="/summary"/>
    ValueTask<bool> FindConflictAsync();
}
