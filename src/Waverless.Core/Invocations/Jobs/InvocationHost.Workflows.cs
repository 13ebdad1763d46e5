using Waverless.Apps;
using Waverless.Diagnostics;
using Waverless.Events;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Kv.Messages;

namespace Waverless.Invocations;

internal sealed partial class InvocationHost : IWorkflowHost
{
    CatalogSnapshot IWorkflowHost.Catalog => runner.Commits.Catalog;

    TimeProvider IWorkflowHost.Time => runner.Time;

    RetryPolicy IWorkflowHost.Retries => runner.Retries;

    JobRecords IWorkflowHost.Records => runner.Commits.Jobs;

    IStorageEngine IWorkflowHost.Engine => runner.Commits.Engine;

    ulong IWorkflowHost.EventRevision =>
        _call.Pending?.Position.Revision ?? _call.Claim?.Position.Revision ?? 0;

    (FunctionLane Lane, PendingEvent Event)? IWorkflowHost.Source =>
        _call is { Lane: { } lane, Pending: { } pending } ? (lane, pending) : null;

    WorkflowReports IWorkflowHost.Reports => runner.Listeners.Workflows;

    void IWorkflowHost.OnCommitted(Action action) =>
        EnsureTransaction(Function).Committed += action;

    InvocationRefusedException IWorkflowHost.ToException(StorageException failure) =>
        ToException(failure);

    void IWorkflowHost.DemandAccess(KvBatch batch)
    {
        var function = Function;
        DemandAccess(function, batch.Commit);
        OutgoingMessages.Validate(runner.Commits.Catalog, function, batch, before: 0);
        EnsureTransaction(function).Writes.Check(batch.Commit, runner.Commits);
    }

    public async ValueTask CheckpointAsync(KvBatch batch, ISharedTransaction? transaction)
    {
        ThrowIfDryRun("records a step");
        var function = Function;
        var commit = batch.Commit;
        commit.Ownership = _call.Lane?.Inbox.Ownership;
        commit.Transaction = transaction;
        commit.MayBlock = Thread.CurrentThread.IsThreadPoolThread;
        AppendClaims(commit);
        CommitResult result;
        try
        {
            result = await runner.Commits.CommitAsync(
                function.Address.App,
                Call.Home,
                commit,
                Origin(function) with
                {
                    Messages = batch.Messages,
                },
                CancellationToken.None
            );
        }
        catch (StorageException failure)
        {
            throw ToException(failure);
        }

        if (!result.IsCommitted)
        {
            throw new InvocationRefusedException(
                result.Status == CommitStatus.ConditionFailed
                    ? InvocationStatus.Unavailable
                    : CommitFailures.StatusOf(result),
                transaction?.Failure?.Reason
                    ?? result.Reason
                    ?? $"The progress of '{Call.Address}' could not be recorded."
            );
        }
    }
}
