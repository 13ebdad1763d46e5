using System.Text;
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

/// <summary>Gives a turn of a workflow access to the node.</summary>
internal sealed class WorkflowHost(InvocationRun run, InvocationHosts node)
    : IWorkflowHost,
        ICommitParticipant
{
    private Action? _committed;

    public CatalogSnapshot Catalog => run.Commits.Catalog;

    public TimeProvider Time => run.Time;

    public required MiddlewarePipeline? Middleware { get; init; }

    public required RetryPolicy Retries { get; init; }

    public required JobRecords Records { get; init; }

    public IStorageEngine Engine => run.Commits.Engine;

    public ulong EventRevision =>
        run.Attempt.Pending?.Position.Revision ?? run.Attempt.Claim?.Position.Revision ?? 0;

    public (FunctionLane Lane, PendingEvent Event)? Source =>
        !run.HasEnded && run.Attempt is { Lane: { } lane, Pending: { } pending }
            ? (lane, pending)
            : null;

    public FunctionAddress Target =>
        run.Attempt.Lane?.Address
        ?? (
            run.Attempt.Claim is { } claim
                ? new(run.Call.Address.App, Encoding.UTF8.GetString(claim.Function.Span))
                : run.Call.Address
        );

    public required WorkflowReports Reports { get; init; }

    public required FlowRules Rules { get; init; }

    public void SetContext(in WorkContext context)
    {
        run.Call.Context = context with { Trace = run.Call.Trace };
        run.Inherit(run.Context.Trace);
        AmbientContext.Replace(run.Call.Inherited);
    }

    public required Lazy<StepQueues> StepQueues { get; init; }

    public Func<Task> CreateSender(Message message)
    {
        var (commits, home) = (run.Commits, run.Call.Home);
        var origin = run.Origin() with { Messages = [message], Cascade = default, Guard = null };
        return async () =>
        {
            try
            {
                await commits.CommitAsync(
                    home.App,
                    home,
                    new Commit(),
                    origin,
                    CancellationToken.None
                );
            }
            catch (StorageException)
            {
                // The store reports its own failures, and a stored message resumes the workflow later.
            }
        };
    }

    public void OnCommitted(Action action)
    {
        run.EnsureTransaction();
        _committed += action;
    }

    public required JobRuns Waits { get; init; }

    public void Signal(JobId id) => Waits.NotifyChanged(id);

    public bool NeedsCommit => _committed is not null;

    public void Committed(PartitionId home) => _committed?.Invoke();

    public DeployedFunction Function => run.Function;

    public WorkContext TenantContext => run.TenantContext;

    public async ValueTask<bool> TryCommitAsync(PartitionId partition, Commit commit)
    {
        run.ThrowIfDryRun("records a step");
        run.RequireOpen(commit);
        commit.MayUseReserve = true;
        var result = await run.Commits.CommitQuietlyAsync(
            partition,
            commit,
            CancellationToken.None
        );
        return result.IsCommitted || result.Status == CommitStatus.ConditionFailed
            ? result.IsCommitted
            : throw CommitFailures.ToException(
                result,
                result.Reason ?? $"The status of '{run.Call.Address}' could not be recorded."
            );
    }

    public void DemandAccess(KvBatch batch)
    {
        var function = run.Function;
        batch = run.ToStored(batch);
        run.Permissions.Demand(batch.Commit);
        OutgoingMessages.Validate(
            run.Commits.Catalog,
            function,
            batch,
            before: 0,
            run.Call.PartitionKey,
            run.Commits.Limits,
            run.TenantContext
        );
        run.EnsureTransaction().Writes.Check(batch.Commit, run.Commits);
    }

    public async ValueTask CheckpointAsync(
        KvBatch batch,
        ISharedTransaction? transaction,
        IStepTransaction? step = null
    )
    {
        run.ThrowIfDryRun("records a step");
        var function = run.Function;
        var stored = run.ToStored(batch);
        var (commit, reads) = (stored.Commit, 0);
        var origin = run.Origin() with
        {
            Messages = batch.Messages,
            NamedKeys = stored.NamedKeys,
            Context = run.Context with { Baggage = run.Outgoing().Baggage },
        };
        var joined =
            step is StepTransaction own && (own.HasWrites || transaction is not null) ? own : null;
        if (joined is not null)
        {
            // The batch can contain writes that follow the step.
            commit = await joined.CompleteAsync(hasSql: transaction is not null);
            reads = commit.ConditionCount;
            commit.Append(stored.Commit);
            origin = joined.AddTo(origin, stored);
        }

        commit.Ownership = run.Attempt.Lane?.Partition.Ownership;
        commit.Transaction = transaction;
        commit.MayBlock = Thread.CurrentThread.IsThreadPoolThread;
        run.AppendClaims(commit);
        CommitResult result;
        try
        {
            result = await run.Commits.CommitAsync(
                function.Address.App,
                run.Call.Home,
                commit,
                origin,
                CancellationToken.None
            );
        }
        catch (StorageException failure)
        {
            throw CommitFailures.ToException(failure);
        }

        if (transaction is null && joined?.Run.Transaction!.TryBackdate(result, reads) == true)
        {
            await CheckpointAsync(batch, transaction, step);
            return;
        }

        if (result.Status == CommitStatus.ConditionFailed && result.FailedCondition < reads)
        {
            joined!.Run.Transaction!.RecordConflict(reads - result.FailedCondition);
            throw joined.Run.Transaction.MarkConflicted();
        }

        if (!result.IsCommitted)
        {
            throw new InvocationRefusedException(
                result.Status == CommitStatus.ConditionFailed
                    ? InvocationStatus.Unavailable
                    : CommitFailures.StatusOf(result),
                transaction?.Failure?.Reason
                    ?? result.Reason
                    ?? $"The progress of '{run.Call.Address}' could not be recorded."
            )
            {
                Code = transaction?.Failure is null ? result.Code : FailureCode.None,
            };
        }
    }

    public InvocationRefusedException ToException(StorageException failure) =>
        CommitFailures.ToException(failure);

    public void MaskLines(Func<InvocationSecrets> secretsOf) => run.UsedLog?.MaskLines(secretsOf);

    public IStepTransaction BeginStep(NestedStrand strand, CancellationToken ct) =>
        new StepTransaction(run, node, strand, ct);

    public InvocationRefusedException MarkConflicted() => run.EnsureTransaction().MarkConflicted();
}
