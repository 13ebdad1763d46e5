using System.Data;
using System.Data.Common;
using Waverless.Cluster;
using Waverless.Diagnostics;
using Waverless.EntityFrameworkCore.Relational;
using Waverless.Invocations;

namespace Waverless.EntityFrameworkCore.Storage;

/// <summary>
/// The transaction of a function or step, which also stores its log entry. Not thread-safe.
/// </summary>
internal sealed class LoggedTransaction(DbTransaction transaction, ContextDatabase scope)
    : ContextTransaction(transaction, scope)
{
    private Exception? _error;
    private bool _hasEnded;

    /// <summary>Appends the rows of an entry, and commits.</summary>
    /// <returns>
    /// True if it has committed, false if it has ended otherwise, and null if it can still commit.
    /// </returns>
    public async Task<bool?> TryCommitAsync(
        StorageDatabase database,
        IRowAppender appender,
        long partition,
        IEnumerable<(LogRow Row, byte[] Data)> rows,
        int bytes
    )
    {
        if (Failure is not null || _hasEnded)
        {
            return false;
        }

        _hasEnded = true;
        var limit = database.Deadlines.CommitTimeout + ClusterDeadlines.TimeToSend(bytes);

        // The statement is cancelled only after the owner has stopped looking for its outcome.
        var sending = SendAsync(
            database,
            appender,
            partition,
            rows,
            3 * (limit + database.Deadlines.ResolveTimeout)
        );
        WhenIdle = sending;
        try
        {
            return await sending.WaitAsync(limit).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return null;
        }
    }

    /// <summary>Records why the transaction has not committed.</summary>
    /// <param name="isOwner">Whether the log would have taken the entry.</param>
    public void OnRolledBack(bool isOwner) =>
        Fail(
            isOwner && _error is not null && On.Connection.State == ConnectionState.Open
                ? Classify(_error, owner: null)
                    ?? new(
                        InvocationStatus.Failed,
                        $"The function's transaction could not be committed: {_error.Message}"
                    )
                : new(
                    InvocationStatus.Conflict,
                    "The database did not commit the transaction, because the connection was lost or the "
                        + "partition has moved."
                )
        );

    /// <summary>Never fails.</summary>
    private async Task<bool?> SendAsync(
        StorageDatabase database,
        IRowAppender appender,
        long partition,
        IEnumerable<(LogRow Row, byte[] Data)> rows,
        TimeSpan limit
    )
    {
        using var deadline = new CancellationTokenSource(limit);
        try
        {
            var session = new Session(On, database.Tables, deadline.Token);
            await appender.FlushAsync(session, partition).ConfigureAwait(false);
            if (await WriteAsync(session, rows, database.CanCommitInBatch).ConfigureAwait(false))
            {
                Failpoints.Hit(Failpoint.RowsCommitted);
                Scope.LeaveQueue();
                return true;
            }
        }
        catch (Exception failure)
        {
            _error = failure;
        }

        try
        {
            await Inner.DisposeAsync().ConfigureAwait(false);
            return On.Connection.State == ConnectionState.Open ? false : null;
        }
        catch (Exception)
        {
            return null;
        }
        finally
        {
            Scope.LeaveQueue();
        }
    }

    private async Task<bool> WriteAsync(
        Session session,
        IEnumerable<(LogRow Row, byte[] Data)> rows,
        bool inBatch
    )
    {
        Failpoints.Hit(Failpoint.RowsCommitting);
        foreach (var (row, data) in rows)
        {
            // A host that froze between the insert and the commit would keep the partition from its next
            // owner.
            if (inBatch && row.Kind == RowKind.Entry)
            {
                await session
                    .ExecuteAsync(row.ToCommit(session.Tables, data))
                    .ConfigureAwait(false);
                return true;
            }

            if (
                await session.ExecuteAsync(row.ToAppend(session.Tables, data)).ConfigureAwait(false)
                == 0
            )
            {
                return false;
            }
        }

        await Inner.CommitAsync(session.Ct).ConfigureAwait(false);
        return true;
    }
}
