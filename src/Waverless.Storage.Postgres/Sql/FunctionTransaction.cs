using Npgsql;
using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Sql;
using Waverless.Storage.Postgres.Connections;
using Waverless.Storage.Postgres.Log;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>
/// The database transaction of a function. The function's commit is written in the same transaction,
/// as a log entry or a staged commit, so that either both are stored or neither.
/// </summary>
internal sealed class FunctionTransaction(
    ConnectionSlot slot,
    NpgsqlTransaction transaction,
    FunctionConnections connections,
    FunctionAddress function,
    PartitionId home
) : ISharedTransaction, IDisposable
{
    /// <summary>
    /// Checks deferred constraints early. If they were checked during the commit, they could wait for
    /// locks and block the partition.
    /// </summary>
    private const string CheckConstraints = "SET CONSTRAINTS ALL IMMEDIATE";

    /// <summary>Returns the properties of the transaction that decide how it can commit.</summary>
    private const string Inspect = $"""
        SELECT txid_current_if_assigned() IS NOT NULL,
            current_setting('transaction_isolation') <> 'read committed', current_setting('role'),
            {TransactionMarks.IsIntact}
        """;

    public static readonly TransactionFailure Ended = new(
        InvocationStatus.Failed,
        "The function has ended its database transaction itself. Do not commit, roll back or dispose "
            + "it, and do not run RESET ALL. The node commits the transaction when the function "
            + "returns, and rolls it back when the function throws. Do not close or dispose its "
            + "connection, such as the result of GetDbConnection()."
    );

    private readonly CheckPolicy _policy = connections.PolicyOf(function);
    private readonly (long Epoch, long Revision) _began = connections.Node.Confirmed.Of(home);
    private StarvationGuard? _guard;
    private bool _hasSnapshot;
    private bool _isCheckNeedless;

    public bool IsChecked { get; private set; }

    public bool IsIndependent { get; set; }

    public Action? OnStaged { get; set; }

    public TransactionFailure? Failure { get; private set; }

    /// <summary>Run when the function has ended. Each returns why it must not commit, or null.</summary>
    public List<Func<string?>> Checks { get; } = [];

    public Task WhenIdle { get; private set; } = Task.CompletedTask;

    /// <summary>
    /// Records a failure unless one is already recorded. Returns the recorded failure.
    /// </summary>
    public TransactionFailure Fail(TransactionFailure failure) => Failure ??= failure;

    public async ValueTask<bool> CompleteAsync(bool mayDefer = false)
    {
        if (slot.WasDead)
        {
            Fail(slot.DemandTest());
            return false;
        }

        // The function can have caught the error of a cancelled statement, and continued from a savepoint.
        if ((HasEnded() ? Ended : slot.Cancellation) is { } failure)
        {
            Fail(failure);
            return false;
        }

        foreach (var check in Checks)
        {
            if (check() is { } reason)
            {
                Fail(new TransactionFailure(InvocationStatus.Failed, reason));
                return false;
            }
        }

        if (mayDefer && connections.IsBusy && _policy.TrySkip())
        {
            BeginWait();
            return true;
        }

        try
        {
            await using var batch = new NpgsqlBatch(slot.Connection, transaction);
            TransactionMarks.ReplaceSavepoint(slot, batch);
            batch.BatchCommands.Add(new NpgsqlBatchCommand(CheckConstraints));
            batch.BatchCommands.Add(new NpgsqlBatchCommand(Inspect));
            batch.BatchCommands.Add(connections.Node.AfterFunction.ToStatement(isLocal: true));
            await using var reader = await batch.ExecuteReaderAsync().ConfigureAwait(false);
            await reader.ReadAsync().ConfigureAwait(false);
            if (!reader.GetBoolean(3))
            {
                Fail(Ended);
                return false;
            }

            var hasChanges = reader.GetBoolean(0);
            _hasSnapshot = reader.GetBoolean(1);
            _isCheckNeedless =
                hasChanges && !_hasSnapshot && reader.GetString(2) == connections.Node.Server.Role;
            await reader.NextResultAsync().ConfigureAwait(false);
            await reader.DisposeAsync().ConfigureAwait(false);
            (IsChecked, slot.HasSavepoint) = (true, false);
            _policy.Observe(needsTopLevel: _hasSnapshot || slot.Run?.Call.CanRunAgain == false);
            BeginWait();
            return hasChanges;
        }
        catch (Exception e) when (IsFailure(e))
        {
            Fail(e);
            return false;
        }
    }

    public async ValueTask CommitAsync()
    {
        if (!TryBeginCommit())
        {
            return;
        }

        try
        {
            await SendCommitAsync().ConfigureAwait(false);
        }
        catch (PostgresException e) when (IsRolledBack(e))
        {
            Fail(e);
        }
        catch (Exception e) when (IsFailure(e))
        {
            Fail(
                new TransactionFailure(
                    InvocationStatus.StorageFailed,
                    "It is unknown whether the database has committed the transaction: " + e.Message
                )
            );
        }
    }

    public void CommitWithoutLog()
    {
        try
        {
            if (TryBeginCommit())
            {
                transaction.Commit();
            }
        }
        catch (Exception e) when (IsFailure(e))
        {
            Fail(e);
        }
    }

    /// <summary>Appends an entry to the log and commits the transaction.</summary>
    public async ValueTask<LogOutcome> AppendAsync(LogEntry entry, LogWriter log)
    {
        if (!TryBeginCommit())
        {
            return LogOutcome.TransactionFailed;
        }

        if (!IsChecked)
        {
            return DemandCheck("the commit cannot be staged");
        }

        try
        {
            if (await SendAsync(entry).ConfigureAwait(false) == 0)
            {
                await transaction.RollbackAsync().ConfigureAwait(false);
                return await FindAsync(entry, log).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (IsFailure(e))
        {
            Fail(e);
            return LogOutcome.TransactionFailed;
        }

        try
        {
            await SendCommitAsync().ConfigureAwait(false);
            return LogOutcome.Written;
        }
        catch (PostgresException e) when (IsRolledBack(e))
        {
            Fail(e);
            return LogOutcome.TransactionFailed;
        }
        catch (Exception e) when (IsFailure(e))
        {
            entry.MayBeStored = true;
            return await FindAsync(entry, log).ConfigureAwait(false);
        }
    }

    /// <summary>Stages a commit and commits the transaction, in one round trip.</summary>
    public async ValueTask<LogOutcome> StageAsync(
        LogHead head,
        StagedCommit commit,
        LogResolver resolver
    )
    {
        if (!TryBeginCommit())
        {
            return LogOutcome.TransactionFailed;
        }

        var revision = _began.Epoch == head.Epoch ? _began.Revision : 0;
        var check = connections.Staging.Check(head, revision, _hasSnapshot, slot.HasSavepoint);
        try
        {
            WhenIdle = SendAsync(head, commit, check);
            await WhenIdle
                .WaitAsync(
                    connections.Node.Deadlines.CommitTimeout
                        + ClusterDeadlines.TimeToSend(commit.Encoded.Length)
                )
                .ConfigureAwait(false);
        }
        catch (PostgresException e) when (StagingStatements.HasEnded(e, check))
        {
            Fail(Ended);
            return LogOutcome.TransactionFailed;
        }
        catch (PostgresException e) when (IsRolledBack(e) && !StagingStatements.IsRefusal(e, check))
        {
            if (!IsChecked && IsPreventedByCheck(e))
            {
                return DemandCheck(e.MessageText);
            }

            Fail(e);
            return LogOutcome.TransactionFailed;
        }
        catch (PostgresException e) when (IsRolledBack(e))
        {
            // Behind a pooler, the resolver can need this transaction's server connection.
            WhenIdle = RollBackAsync();
            var outcome = await resolver.ResolveRefusalAsync(head, revision).ConfigureAwait(false);
            return outcome == LogOutcome.TransactionFailed && !IsChecked
                ? DemandCheck("the function has changed its isolation level")
                : RerunIfRolledBack(outcome);
        }
        catch (Exception e) when (IsFailure(e))
        {
            // A slow deferred trigger must not run under the time limit of a commit again.
            _policy.Suspend();
            return RerunIfRolledBack(
                await resolver.ResolveTicketAsync(head, commit.Ticket).ConfigureAwait(false)
            );
        }

        if (_isCheckNeedless)
        {
            _policy.Allow();
        }

        OnStaged?.Invoke();
        return LogOutcome.Written;
    }

    /// <summary>Ends the wait for the commit. Does not end the transaction.</summary>
    public void Dispose() => _guard?.Dispose();

    private void BeginWait() =>
        _guard = connections.Node.Server.IsPooled ? new(connections.Node, GiveWay) : null;

    private static bool IsPreventedByCheck(PostgresException e) =>
        e.SqlState
            is PostgresErrorCodes.LockNotAvailable
                or PostgresErrorCodes.InsufficientPrivilege
                or PostgresErrorCodes.ReadOnlySqlTransaction
                or PostgresErrorCodes.QueryCanceled;

    /// <summary>Makes the function run again, with a check before its commit.</summary>
    private LogOutcome DemandCheck(string reason)
    {
        _policy.Suspend();
        Fail(
            new TransactionFailure(
                InvocationStatus.Conflict,
                $"The transaction was rolled back: {reason}."
            )
        );
        return LogOutcome.TransactionFailed;
    }

    /// <summary>
    /// Returns false if the transaction has given way, or if an earlier attempt has failed because the
    /// partition was moving.
    /// </summary>
    private bool TryBeginCommit()
    {
        _guard?.Dispose();
        slot.IsCommitting = true;
        return Failure is null;
    }

    /// <summary>Frees the pooler's server connection. The function then runs again.</summary>
    private void GiveWay()
    {
        Fail(
            new TransactionFailure(
                InvocationStatus.Conflict,
                "The transaction was rolled back, because the node got no connection from the pooler."
            )
        );
        connections.ReportStarvation();
        WhenIdle = RollBackAsync();
    }

    private async Task RollBackAsync()
    {
        try
        {
            await transaction.RollbackAsync().ConfigureAwait(false);
        }
        catch (Exception e) when (IsFailure(e))
        {
            // The database also rolls the transaction back when the connection is lost.
        }
    }

    /// <summary>
    /// Returns whether an error guarantees that the transaction was rolled back. A fatal error does
    /// not: a server that is shutting down may already have committed.
    /// </summary>
    public static bool IsRolledBack(PostgresException e) => e.InvariantSeverity == "ERROR";

    private static bool IsFailure(Exception e) =>
        ConnectionQuota.IsFailure(e) || e is InvalidOperationException;

    /// <summary>
    /// Uses another connection to determine whether the transaction was committed. If it was not, the
    /// function runs again.
    /// </summary>
    private async Task<LogOutcome> FindAsync(LogEntry entry, LogWriter log) =>
        RerunIfRolledBack(await log.FindAsync(entry).ConfigureAwait(false));

    private LogOutcome RerunIfRolledBack(LogOutcome outcome)
    {
        if (outcome is LogOutcome.NotOwner or LogOutcome.TransactionFailed)
        {
            Fail(
                new TransactionFailure(
                    InvocationStatus.Conflict,
                    "The database did not commit the transaction, because the connection was lost "
                        + "or the partition has moved."
                )
            );
        }

        return outcome;
    }

    private async Task<int> SendAsync(LogEntry entry)
    {
        var append = entry.ToStatement();
        await using var batch = new NpgsqlBatch(slot.Connection, transaction)
        {
            Timeout = (int)
                (
                    connections.Node.Deadlines.RequestTimeout
                    + ClusterDeadlines.TimeToSend(entry.Bytes)
                ).TotalSeconds,
        };
        batch.BatchCommands.Add(new NpgsqlBatchCommand(connections.Node.LimitLocks));
        batch.BatchCommands.Add(append);
        if (!connections.Node.Server.IsPooled)
        {
            await batch.PrepareAsync().ConfigureAwait(false);
        }

        await batch.ExecuteNonQueryAsync().ConfigureAwait(false);
        return append.RecordsAffected;
    }

    private async Task SendAsync(LogHead head, StagedCommit commit, NpgsqlBatchCommand check)
    {
        await using var batch = new NpgsqlBatch(slot.Connection, transaction) { Timeout = 0 };
        if (slot.HasSavepoint)
        {
            batch.BatchCommands.Add(TransactionMarks.Release());
        }

        batch.BatchCommands.Add(connections.Staging.Insert(head, commit, IsChecked));
        batch.BatchCommands.Add(check);
        batch.BatchCommands.Add(Statement.Of("COMMIT"));
        if (!connections.Node.Server.IsPooled)
        {
            await batch.PrepareAsync().ConfigureAwait(false);
        }

        await batch.ExecuteNonQueryAsync().ConfigureAwait(false);
    }

    private Task SendCommitAsync()
    {
        var committing = CommitWithoutTimeoutAsync();
        WhenIdle = committing;
        return committing.WaitAsync(connections.Node.Deadlines.CommitTimeout);
    }

    // Sends COMMIT as a command, because NpgsqlTransaction.CommitAsync would cancel the commit when
    // the connection's timeout expires.
    private async Task CommitWithoutTimeoutAsync()
    {
        await using var commit = new NpgsqlCommand("COMMIT", slot.Connection, transaction)
        {
            CommandTimeout = 0,
        };
        await commit.ExecuteNonQueryAsync().ConfigureAwait(false);
    }

    private void Fail(Exception e) =>
        Fail(
            slot.HasSavepoint
            && e is PostgresException { SqlState: PostgresErrorCodes.InvalidSavepointSpecification }
                ? Ended
                : connections.HandleFailure(e, slot)
                    ?? new TransactionFailure(
                        InvocationStatus.Failed,
                        $"The function's database transaction could not be committed: {e.Message}"
                    )
        );

    private bool HasEnded()
    {
        try
        {
            // The IsolationLevel getter throws if the transaction has ended.
            _ = transaction.IsolationLevel;
            return false;
        }
        catch (InvalidOperationException)
        {
            return true;
        }
    }
}
