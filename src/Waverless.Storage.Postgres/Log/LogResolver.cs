using Microsoft.Extensions.Logging;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Storage.Postgres.Connections;

namespace Waverless.Storage.Postgres.Log;

/// <summary>
/// Resolves an append that failed or timed out, for example during a database failover. Checks
/// whether the log entry was stored, and appends the entry again if it is certainly missing.
/// </summary>
internal sealed class LogResolver(ConnectionQuota connections, TimeProvider time, ILogger logger)
{
    /// <summary>Time after which the outcome of an append is reported as unknown.</summary>
    public static readonly TimeSpan ResolveTimeout = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>Returns the outcome of an append. Never fails.</summary>
    public async Task<LogOutcome> ResolveAsync(LogEntry entry)
    {
        var began = time.GetTimestamp();
        while (true)
        {
            try
            {
                var outcome = await connections
                    .RunAsync(
                        (session, ct) => TryAsync(session, entry, ct),
                        ResponseTimeout + LogEntry.TimeToSend(entry.Bytes),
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
                entry.MayBeStored = true;
                if (e is not StorageException || time.GetElapsedTime(began) > ResolveTimeout)
                {
                    PostgresLogMessages.Unresolved(logger, entry.Head.Partition, e.Message);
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
            PostgresLogMessages.HistoryLost(logger, entry.Head.Partition, stored, entry.Before);
            return LogOutcome.HistoryLost;
        }

        if (entry.IsOfFunction)
        {
            return LogOutcome.TransactionFailed;
        }

        return await session.ExecuteAsync(ct, entry.ToStatement()) == 1 ? LogOutcome.Written : null;
    }
}
