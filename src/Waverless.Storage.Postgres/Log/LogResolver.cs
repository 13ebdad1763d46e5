using Microsoft.Extensions.Logging;
using Waverless.Cluster;
using Waverless.Hosting.Cluster;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Storage.Postgres.Connections;

namespace Waverless.Storage.Postgres.Log;

/// <summary>
/// Resolves an append that failed or timed out, for example during a database failover. Checks
/// whether the log entry was stored, and appends the entry again if it is certainly missing.
/// </summary>
internal sealed class LogResolver(
    PostgresConnections connections,
    TimeProvider time,
    ILogger logger
)
{
    /// <summary>Cancelled tickets at which a partition is loaded again, which deletes them.</summary>
    public const int CancelledTicketsMax = 10_000;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>Returns the outcome of an append. Never fails.</summary>
    public Task<LogOutcome> ResolveAsync(LogEntry entry) =>
        RepeatAsync(entry.Head, entry, (session, ct) => TryAsync(session, entry, ct));

    /// <summary>Returns whether a transaction without a response has committed. Never fails.</summary>
    public Task<LogOutcome> ResolveTicketAsync(LogHead head, long ticket) =>
        RepeatAsync(
            head,
            entry: null,
            async (session, ct) =>
            {
                var rows = await session.QueryAsync(
                    static row => (IsStaged: row.GetBoolean(0), Cancelled: row.GetInt64(1)),
                    ct,
                    Statement
                        .Of(LogStatements.CancelTicket)
                        .With(head.Id)
                        .With(head.Epoch)
                        .With(ticket)
                );
                return rows switch
                {
                    [{ IsStaged: true }] => LogOutcome.Written,
                    [{ Cancelled: < CancelledTicketsMax }] => LogOutcome.TransactionFailed,
                    _ => LogOutcome.Unknown,
                };
            }
        );

    /// <summary>Returns why <see cref="StagingStatements.Check"/> has failed. Never fails.</summary>
    public Task<LogOutcome> ResolveRefusalAsync(LogHead head, long revision) =>
        RepeatAsync(
            head,
            entry: null,
            async (session, ct) =>
            {
                var rows = await session.QueryAsync(
                    static row => row.GetInt64(0),
                    ct,
                    Statement.Of(LogStatements.ReadHead).With(head.Id).With(head.Epoch)
                );
                ct.ThrowIfCancellationRequested();
                return rows is not [var stored] ? LogOutcome.NotOwner
                    : stored < revision ? ReportLoss(head, stored, revision)
                    : LogOutcome.TransactionFailed;
            }
        );

    private LogOutcome ReportLoss(LogHead head, long stored, long expected)
    {
        DatabaseLog.HistoryLost(logger, head.Partition, stored, expected);
        return LogOutcome.HistoryLost;
    }

    private async Task<LogOutcome> RepeatAsync(
        LogHead head,
        LogEntry? entry,
        Func<Session, CancellationToken, Task<LogOutcome?>> attempt
    )
    {
        var began = time.GetTimestamp();
        while (true)
        {
            try
            {
                var outcome = await connections
                    .Commits.RunAsync(
                        attempt,
                        connections.Deadlines.RequestTimeout
                            + ClusterDeadlines.TimeToSend(entry?.Bytes ?? 0),
                        CancellationToken.None
                    )
                    .ConfigureAwait(false);
                if (outcome is { } clear)
                {
                    return clear;
                }
            }
            catch (Exception e)
            {
                entry?.MayBeStored = true;
                if (
                    e is not StorageException
                    || ConnectionQuota.IsDropped(e)
                    || time.GetElapsedTime(began) > connections.Deadlines.ResolveTimeout
                )
                {
                    DatabaseLog.Unresolved(logger, head.Partition, e.Message);
                    return LogOutcome.Unknown;
                }
            }

            await Task.Delay(RetryDelay, time).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Makes one attempt to determine whether a log entry is stored. Appends a missing entry again,
    /// unless the entry belongs to a function's transaction. Returns null if another attempt is needed.
    /// </summary>
    private async Task<LogOutcome?> TryAsync(Session session, LogEntry entry, CancellationToken ct)
    {
        var rows = await session.QueryAsync(
            static row => row.GetInt64(0),
            ct,
            Statement.Of(LogStatements.Lock).With(entry.Head.Id),
            Statement.Of(LogStatements.Confirm).With(entry.Head.Id).With(entry.Head.Epoch)
        );

        // An attempt that has timed out must not log or append anything.
        ct.ThrowIfCancellationRequested();
        if (rows is not [var stored])
        {
            return entry.MayBeStored ? LogOutcome.Unknown : LogOutcome.NotOwner;
        }

        if (stored == entry.Revision)
        {
            return LogOutcome.Written;
        }

        if (stored != entry.Before)
        {
            return ReportLoss(entry.Head, stored, entry.Before);
        }

        if (entry is { IsRefused: true, Tickets: not null })
        {
            return ReportLoss(entry.Head, stored, entry.Revision);
        }

        if (entry.IsOfFunction)
        {
            return LogOutcome.TransactionFailed;
        }

        var isRefused = await session.ExecuteAsync(ct, entry.ToStatement()) == 0;
        entry.IsRefused = isRefused;
        return isRefused ? null : LogOutcome.Written;
    }
}
