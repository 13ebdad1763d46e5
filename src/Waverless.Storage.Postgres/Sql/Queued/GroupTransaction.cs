using System.Data;
using Npgsql;
using Waverless.Cluster;
using Waverless.Kv.Logs;
using Waverless.Storage.Postgres.Connections;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>
/// One transaction for several runs. The first round trip runs their statements, and the second stages their
/// commits and commits. A failure of the first therefore leaves no doubt about the outcome.
/// </summary>
/// <remarks>
/// A trigger can change any setting, and the server cannot list custom ones. A reset follows each run.
/// </remarks>
internal sealed class GroupTransaction(FunctionConnections connections, List<GroupMember> members)
{
    private const string LimitWaits = "SELECT set_config('lock_timeout', '50ms', true)";

    /// <summary>Follows <c>RESET ALL</c>, which keeps the user and the role, and lifts the limits.</summary>
    private const string Restore = """
        SELECT set_config('session_authorization', NULL, true), set_config('role', $1, true),
            set_config('lock_timeout', '50ms', true)
        """;

    /// <summary>Returns a row if a trigger could run after the settings of its run were reset.</summary>
    private const string FindDeferredTrigger = """
        SELECT FROM pg_trigger WHERE CASE WHEN tgdeferrable AND NOT tgisinternal THEN tgrelid IN (
            SELECT relation FROM pg_locks WHERE pid = pg_backend_pid() AND mode = 'RowExclusiveLock'
        ) END
        """;

    /// <summary>Time for the statements, after which the slow runs use their own transactions.</summary>
    public static readonly TimeSpan StatementsTimeout = TimeSpan.FromMilliseconds(500);

    private readonly ConnectionSlot _slot = new(new("(queued SQL)", "", Level: 1))
    {
        NeedsTest = false,
    };

    private PostgresConnections Node => connections.Node;

    /// <summary>Completes the members and returns null, or rolls back.</summary>
    public async Task<GroupFault?> CommitAsync()
    {
        if (connections.Shares.HeldCount >= connections.Shares.Size)
        {
            // The holders of the connections can be waiting for this group.
            return new(null, IsDelay: false, HasNoConnection: true);
        }

        var running = RunStatementsAsync();

        // A server that has stopped responding also ignores the cancellation.
        await ((Task)running.WaitAsync(2 * StatementsTimeout)).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing
        );
        if ((running.IsCompleted ? await running : new(null, IsDelay: true)) is { } fault)
        {
            _ = CloseAfterAsync(running);
            return fault;
        }

        var staged = members.FindAll(static member => member.Head is not null);
        var committing = StageAndCommitAsync(staged);
        _ = CloseAfterAsync(committing);
        var outcome = LogOutcome.Written;
        try
        {
            var bytes = staged.Sum(static member => member.Commit.Encoded.Length);
            await committing.WaitAsync(
                Node.Deadlines.CommitTimeout + ClusterDeadlines.TimeToSend(bytes)
            );
        }
        catch (PostgresException e) when (FunctionTransaction.IsRolledBack(e))
        {
            PreparedStatements.ClearPoolIfLost(Node.Sources.Functions, e);
            outcome = LogOutcome.TransactionFailed;
        }
        catch (Exception)
        {
            outcome = await ResolveAsync(staged);
        }

        members.ForEach(member => member.Complete(outcome));
        return null;
    }

    /// <summary>One staged or cancelled ticket decides for the whole transaction.</summary>
    private static async Task<LogOutcome> ResolveAsync(List<GroupMember> staged)
    {
        var outcomes = await Task.WhenAll(
            staged
                .DistinctBy(member => member.Head!.Id)
                .Select(member =>
                    member.Resolver!.ResolveTicketAsync(member.Head!, member.Commit.Ticket)
                )
        );
        return outcomes.FirstOrDefault(
            outcome => outcome != LogOutcome.Unknown,
            LogOutcome.Unknown
        );
    }

    private async Task<GroupFault?> RunStatementsAsync()
    {
        using var limit = new CancellationTokenSource(StatementsTimeout);
        var settings = Statement.Of(LimitWaits);
        var deferred = Statement.Of(FindDeferredTrigger);
        var lastOfEach = new List<NpgsqlBatchCommand>(members.Count);
        try
        {
            await connections.OpenAsync(
                _slot,
                Node.Sources.Functions.CreateConnection(),
                limit.Token
            );
            await _slot.Connection!.BeginTransactionAsync(
                IsolationLevel.ReadCommitted,
                limit.Token
            );
            await using var batch = new NpgsqlBatch(_slot.Connection)
            {
                BatchCommands = { settings },
            };
            foreach (var member in members)
            {
                foreach (var statement in member.Statements)
                {
                    batch.BatchCommands.Add(statement.ToCommand());
                }

                batch.BatchCommands.Add(Statement.Of("RESET ALL"));
                batch.BatchCommands.Add(Statement.Of(Restore).With(Node.Server.Role));
                lastOfEach.Add(batch.BatchCommands[^1]);
            }

            batch.BatchCommands.Add(deferred);
            batch.BatchCommands.Add(Statement.Of(Node.LimitLocks));
            batch.BatchCommands.Add(Statement.Of("SET CONSTRAINTS ALL IMMEDIATE"));
            await batch.ExecuteNonQueryAsync(limit.Token);
            return deferred.Rows == 0 ? null : new(null, IsDelay: members.Count == 1);
        }
        catch (Exception e)
        {
            PreparedStatements.ClearPoolIfLost(Node.Sources.Functions, e);

            // Npgsql sets the rows of a statement when the server has completed it.
            var next = 1 + lastOfEach.FindLastIndex(static last => last.Rows > 0);
            return new(
                settings.Rows > 0 && next < members.Count ? next : null,
                IsDelay: limit.IsCancellationRequested
                    || (deferred.Rows > 0 && members.Count == 1)
                    || e is PostgresException { SqlState: PostgresErrorCodes.LockNotAvailable },
                HasNoConnection: _slot.Connection?.State != ConnectionState.Open
            );
        }
    }

    private async Task StageAndCommitAsync(List<GroupMember> staged)
    {
        await using var batch = new NpgsqlBatch(_slot.Connection) { Timeout = 0 };
        if (staged is not [])
        {
            Array.ForEach(
                connections.Staging.StageAll(
                    staged.ConvertAll(static member => (member.Head!, member.Commit)),
                    Node.Confirmed
                ),
                batch.BatchCommands.Add
            );
        }

        batch.BatchCommands.Add(Statement.Of("COMMIT"));
        if (!Node.Server.IsPooled)
        {
            await batch.PrepareAsync();
        }

        await batch.ExecuteNonQueryAsync();
    }

    private async Task CloseAfterAsync(Task last)
    {
        await last.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_slot.Connection is not null)
        {
            // The server also rolls back if the connection is lost.
            await connections
                .CloseAsync(_slot)
                .AsTask()
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}

/// <summary>Why a group was rolled back.</summary>
/// <param name="Member">Index of the first run whose statements did not end. Null if it is unknown.</param>
/// <param name="IsDelay">Whether further runs of the function could delay a group again.</param>
/// <param name="HasNoConnection">Whether the group got no connection, or has lost it.</param>
internal readonly record struct GroupFault(int? Member, bool IsDelay, bool HasNoConnection = false);
