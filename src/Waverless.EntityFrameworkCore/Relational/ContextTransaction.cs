using System.Data;
using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Waverless.Diagnostics;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Sql;

namespace Waverless.EntityFrameworkCore.Relational;

/// <summary>The transaction of a function or step in the user's database. Not thread-safe.</summary>
/// <remarks>It commits the rows, messages and result. The store then only completes the run.</remarks>
internal sealed class ContextTransaction(
    DbTransaction transaction,
    ContextDatabase scope,
    RowOutbox outbox,
    RowInbox inbox
) : ISharedTransaction, IPrecedingTransaction
{
    public const IsolationLevel Isolation = IsolationLevel.ReadCommitted;

    private readonly HostConnection _on = new(transaction.Connection!, transaction);
    private readonly NamedTransaction _state = new(transaction);
    private (InvocationResult Result, string? Step) _ended;
    private Receipt[] _receipts = [];
    private bool _hasOrderedSends;

    public DbTransaction Inner => transaction;

    /// <summary>Each check returns why the transaction must not commit, or null.</summary>
    public List<Func<string?>> Checks { get; } = [];

    /// <summary>Whether the code has run more than LINQ queries, or has had the connection.</summary>
    public bool MayHaveWritten { get; set; }

    /// <summary>Whether the code has run SQL text, or has had the connection.</summary>
    public bool HasOwnSql { get; set; }

    /// <summary>The last error that the database has reported, or null.</summary>
    public string? LastError { get; set; }

    public Task WhenIdle => Task.CompletedTask;

    public Action? OnStaged { get; set; }

    public TransactionFailure? Failure { get; private set; }

    public bool IsChecked => true;

    public bool IsIndependent { get; set; }

    /// <summary>Returns the failure for an error after which another run can succeed, or null.</summary>
    /// <param name="exception">The error, or an exception that it has caused.</param>
    /// <param name="owner">
    /// The context that owns the failed connection, whose execution strategy is also asked. Null for an
    /// operation that can have taken effect despite a transient error.
    /// </param>
    public static TransactionFailure? Classify(Exception? exception, DbContext? owner) =>
        exception switch
        {
            null => null,

            // The SQL standard reserves this class for transactions that the database has rolled back.
            DbException { SqlState: ['4', '0', ..] } => new(
                InvocationStatus.Conflict,
                exception.Message
            ),
            DbException { IsTransient: true } => new(
                InvocationStatus.Unavailable,
                exception.Message
            ),

            // A strategy does not distinguish the two, but only an outage ends the connection.
            DbException error when owner is not null && ProviderErrors.IsTransient(owner, error) =>
                new(
                    owner.Database.GetDbConnection().State == ConnectionState.Open
                        ? InvocationStatus.Conflict
                        : InvocationStatus.Unavailable,
                    exception.Message
                )
                {
                    IsStatementError = true,
                },
            _ => Classify(exception.InnerException, owner),
        };

    public void Fail(TransactionFailure? failure)
    {
        // A save reports its failed return to the savepoint before the deadlock that has caused it.
        var isCause =
            Failure is { Status: InvocationStatus.Failed, IsRequested: false }
            && failure is { Status: InvocationStatus.Conflict or InvocationStatus.Unavailable };
        if (Failure is null || isCause)
        {
            Failure = failure;
        }
    }

    /// <summary>Sets <see cref="Failure"/> if the transaction has ended early.</summary>
    public async Task ProbeAsync()
    {
        var state =
            Failure is not null || _on.Connection.State == ConnectionState.Closed
                ? ServerState.RolledBack
            : _state.Identity is null
                ? (LastError is null ? ServerState.CommitsEach : ServerState.RolledBack)
            : scope.Database.IsSqlite || (!HasOwnSql && LastError is null) ? ServerState.Open
            : await scope.Database.SavepointsOf(transaction).ProbeAsync().ConfigureAwait(false);
        if (state == ServerState.Open)
        {
            return;
        }

        // A retry would repeat rows that the code's own SQL has committed.
        Fail(
            state == ServerState.RolledBack || !HasOwnSql
                ? new(
                    InvocationStatus.Failed,
                    $"The function's transaction was rolled back. {LastError}"
                )
                : new(
                    InvocationStatus.PermissionDenied,
                    "The function's own SQL has ended its transaction, by a commit, DDL or a deadlock. "
                        + $"Some rows may remain. Declare Commit(CommitMode.Immediate). {LastError}"
                )
        );
    }

    /// <summary>Throws if a further statement could commit on its own.</summary>
    public async Task RequireOpenAsync()
    {
        await ProbeAsync().ConfigureAwait(false);
        if (Failure is { } failure)
        {
            throw new InvocationRefusedException(failure.Status, failure.Reason);
        }
    }

    public void SetResult(in InvocationResult result, string? step = null) =>
        _ended = (result, step);

    public async ValueTask<bool> CompleteAsync(bool mayDefer = false)
    {
        try
        {
            var writer = MayHaveWritten ? scope.Writer : null;
            if (
                (
                    Checks.Select(check => check()).FirstOrDefault(one => one is not null)
                    ?? FindKeys(writer)
                ) is
                { } refusal
            )
            {
                Fail(new(InvocationStatus.Failed, refusal));
            }

            await RequireOpenAsync();
            if (!MayHaveWritten)
            {
                return false;
            }

            _receipts = await inbox.AddAsync(_on, scope.Run, _ended.Step, _ended.Result);
            if (writer?.Transaction?.Writes is { Messages.Count: > 0 } writes)
            {
                await outbox.InsertAsync(_on, writer.Call.Address.App, EntriesOf(writer), default);
                _hasOrderedSends = writes.Messages.Any(one => one.Options.OrderingKey is not null);
                writes.ClearMessages();
            }
        }
        catch (Exception failure)
        {
            Fail(
                scope.Classify(failure)
                    ?? new(
                        failure switch
                        {
                            KvWriteException write => CommitFailures.StatusOf(write.Result),
                            StorageException storage => CommitFailures.StatusOf(storage),
                            _ => InvocationStatus.Failed,
                        },
                        failure.Message
                    )
            );
        }

        return true;
    }

    public async ValueTask CommitAsync()
    {
        try
        {
            Failpoints.Hit(Failpoint.RowsCommitting);
            await transaction.CommitAsync();
            Failpoints.Hit(Failpoint.RowsCommitted);
            scope.LeaveQueue();
        }
        catch (Exception failure)
        {
            Fail(
                _on.Connection.State != ConnectionState.Open
                    ? new(
                        InvocationStatus.StorageFailed,
                        $"The outcome of the commit is unknown: {failure.Message}"
                    )
                    : Classify(failure, owner: null)
                        ?? new(InvocationStatus.Failed, failure.Message)
            );
        }
    }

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
            ? $"'{writer.Call.Address}' writes rows of '{scope.Database.Context.Type.Name}', and also keys, "
                + "entities, timers or a job's idempotency key. These cannot commit together. Make one of "
                + "the changes in a message that the other sends, or call UsePostgres."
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
        scope.Run.RequireOpen(trial);
        origin.Guard?.AppendTo(trial, home);
        var conditions = trial.ConditionCount;
        trial.RequireAbsent("trial"u8, KeyArea.System);
        trial.RequirePresent("trial"u8, KeyArea.System);
        var result = await scope.Run.Commits.CommitQuietlyAsync(home, trial, default);
        return result.FailedCondition >= conditions ? null : result;
    }
}
