using Microsoft.Extensions.Logging;
using Waverless.Kv.Logs;
using Waverless.Storage.Postgres.Database;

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
    /// <summary>Time after which the outcome of an append is reported as unknown.</summary>
    public static readonly TimeSpan ResolveTimeout = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    public async Task<LogOutcome> ResolveAsync(LogEntry entry)
    {
        var began = time.GetTimestamp();
        while (true)
        {
            try
            {
                var outcome = await TryAsync(entry)
                    .WaitAsync(ResponseTimeout)
                    .ConfigureAwait(false);
                if (outcome is { } clear)
                {
                    return clear;
                }
            }
            catch (Exception e) when (PostgresConnections.IsFailure(e))
            {
                entry.MayBeStored = true;
                if (time.GetElapsedTime(began) > ResolveTimeout)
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
    private async Task<LogOutcome?> TryAsync(LogEntry entry)
    {
        await using var connection = await connections.OpenAsync(default).ConfigureAwait(false);
        await using var confirm = PostgresLog.Command(
            connection,
            LogStatements.Confirm,
            entry.Head.Id,
            entry.Head.Epoch
        );
        if (await confirm.ExecuteScalarAsync().ConfigureAwait(false) is not long stored)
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

        return await entry.AppendAsync(connection).ConfigureAwait(false) == 1
            ? LogOutcome.Written
            : null;
    }
}
