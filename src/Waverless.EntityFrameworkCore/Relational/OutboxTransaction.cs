using System.Data.Common;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Sql;

namespace Waverless.EntityFrameworkCore.Relational;

/// <summary>The transaction of a function or step whose store is in a data folder. Not thread-safe.</summary>
/// <remarks>It commits the rows, messages and result. The store then only completes the run.</remarks>
internal sealed class OutboxTransaction(
    DbTransaction transaction,
    ContextDatabase scope,
    RowOutbox outbox,
    RowInbox inbox
) : ContextTransaction(transaction, scope), IPrecedingTransaction
{
    private (InvocationResult Result, string? Step) _ended;
    private Receipt[] _receipts = [];
    private bool _hasOrderedSends;

    public override void SetResult(in InvocationResult result, string? step = null) =>
        _ended = (result, step);

    public async ValueTask<CommitResult> CommitFirstAsync(
        PartitionId home,
        Commit commit,
        CommitOrigin origin
    )
    {
        if (!MayHaveWritten)
        {
            return await inbox.SettleAsync(home, commit, origin, []);
        }

        if (await FindObstacleAsync(home, commit, origin) is { } obstacle)
        {
            return obstacle;
        }

        await CommitAsync();
        if (Failure is { } failure)
        {
            return CommitResult.Rejected(CommitRejection.TransactionFailed, failure.Reason);
        }

        await (_hasOrderedSends ? inbox.FollowOutboxAsync() : Task.CompletedTask);
        if (_receipts is not [])
        {
            return await inbox.SettleAsync(home, commit, origin, _receipts);
        }

        // A plain call has taken effect, and must not run again. The records of its locks and calls expire.
        if (commit.OperationCount > commit.ConditionCount)
        {
            await ((Task)inbox.SettleAsync(home, commit, origin, []).AsTask()).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing
            );
        }

        return CommitResult.Committed(default);
    }

    protected override async Task AddRowsAsync()
    {
        var writer = Scope.Writer;
        if (FindKeys(writer) is { } refusal)
        {
            Fail(new(InvocationStatus.Failed, refusal));
            return;
        }

        _receipts = await inbox.AddAsync(On, Scope.Run, _ended.Step, _ended.Result);
        if (writer?.Transaction?.Writes is { Messages.Count: > 0 } writes)
        {
            await outbox.InsertAsync(On, writer.Call.Address.App, EntriesOf(writer), default);
            _hasOrderedSends = writes.Messages.Any(one => one.Options.OrderingKey is not null);
            writes.ClearMessages();
        }
    }

    private static List<OutboxEntry> EntriesOf(InvocationRun writer)
    {
        var (commits, app, origin) = (writer.Commits, writer.Call.Address.App, writer.Origin());
        var bound = commits.Binder.Bind(
            commits.Catalog,
            app,
            new(),
            origin with
            {
                Messages = writer.Transaction!.Writes.Messages,
            }
        );
        List<OutboxEntry> entries = [];
        foreach (var one in bound.Messages!)
        {
            // An event must be able to end while the backlog is full. Its messages then wait in the table.
            var message = one with
            {
                Target = one.Resolve(app),
                Sender = new(origin.Context),
                SenderDepth = (ushort)(one.LeavesCascade ? 0 : origin.Cascade.Depth),
            };
            if (
                commits.Check(app, message) is { } refused
                && !(origin.Context.FollowsEvent && refused.Rejection == CommitRejection.Overloaded)
            )
            {
                throw new KvWriteException(refused);
            }

            entries.Add(new(app, message));
        }

        return entries;
    }

    private string? FindKeys(InvocationRun? writer) =>
        writer?.Transaction?.Writes is { HasWrites: true, Buffered.OperationCount: > 0 }
            ? $"'{writer.Call.Address}' writes rows of '{Scope.Database.Context.Type.Name}', and also keys, "
                + "entities, timers or a job's idempotency key. These cannot commit together. Make one of "
                + "the changes in a message that the other sends, or call UseDbContextStorage."
            : null;

    /// <summary>Checks the run's reads, event, tenant and locks with a commit that cannot succeed.</summary>
    private async ValueTask<CommitResult?> FindObstacleAsync(
        PartitionId home,
        Commit commit,
        CommitOrigin origin
    )
    {
        var trial = new Commit { Ownership = commit.Ownership };
        trial.Append(commit);
        Scope.Run.RequireOpen(trial);
        origin.Guard?.AppendTo(trial, home);
        var conditions = trial.ConditionCount;
        trial.RequireAbsent("trial"u8, KeyArea.System);
        trial.RequirePresent("trial"u8, KeyArea.System);
        var result = await Scope.Run.Commits.CommitQuietlyAsync(home, trial, default);
        return result.FailedCondition >= conditions ? null : result;
    }
}
