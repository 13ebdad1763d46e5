using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Waverless.Cluster;
using Waverless.Cluster.Leases;
using Waverless.Concurrency;
using Waverless.Hosting.Cluster;
using Waverless.Kv;
using Waverless.Kv.Logs;

namespace Waverless.EntityFrameworkCore.Storage;

/// <summary>Appends rows in SQLite, and spills them to files while the write lock is taken.</summary>
/// <remarks>
/// The code that has the lock can be waiting for the row. A spilled row counts if its node still owns the
/// shard afterwards, because the next owner copies the files before its claim.
/// </remarks>
internal sealed class SqliteAppender(
    StorageDatabase database,
    SpillFolder folder,
    NodeId self,
    BackgroundHealth health,
    ILogger logger
) : IRowAppender, IAsyncDisposable
{
    /// <summary>Time for which a row or a renewal waits for the write lock.</summary>
    public static readonly TimeSpan LockTimeout = TimeSpan.FromSeconds(1);

    private const int CopiedRowsMax = 1_000;

    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(2);
    private static readonly WorkKind Work = new(
        "log_spill",
        "Copying the latest commits to the database of",
        "They are in a folder beside the database, so a backup of the database lacks them."
    );

    // The shard of each partition at the time of its claim.
    private readonly ConcurrentDictionary<long, ShardOwner> _owners = new();

    // The last row of each partition, if it has been spilled and may not be in the table.
    private readonly ConcurrentDictionary<long, LogRow> _spilled = new();
    private readonly CancellationTokenSource _stopping = new();
    private int _requests;

    public async Task<LogRow> ClaimAsync(LogHead head, CancellationToken ct)
    {
        _owners.TryRemove(head.Id, out _);
        var (claim, owner) = await database.Copies.TransactAsync(
            async session =>
            {
                var owner = await ClusterRow.RequireOwnAsync(session, head.Partition, self);
                var claim = (await folder.CopyAsync(session, head.Id)).NextClaim();
                await session.ExecuteAsync(claim.ToInsert(session.Tables, []));
                return (claim, owner);
            },
            database.Copies.Timeout,
            ct
        );
        _owners[head.Id] = owner;
        folder.DeleteThrough(claim);
        return claim;
    }

    public async Task<LogOutcome> AppendAsync(PartitionId partition, LogRow row, byte[] data)
    {
        var owner = _owners.GetValueOrDefault(row.Partition);
        if (
            !database.IsLockedByFunction
            && !_spilled.ContainsKey(row.Partition)
            && await TryInsertAsync(row, data)
        )
        {
            return LogOutcome.Written;
        }

        try
        {
            await Task.Run(() => folder.Add(row, data)).ConfigureAwait(false);
            var isUnclaimed = _owners.ContainsKey(row.Partition);
            var current = await database.Commits.ReadAsync(
                session => ClusterRow.RequireOwnAsync(session, partition, self),
                default
            );
            if (
                !isUnclaimed
                || current != owner
                || !await HasAsync(row with { Position = row.Position - 1 })
            )
            {
                return LogOutcome.Unknown;
            }
        }
        catch (Exception failure)
            when (failure is StorageException or IOException or UnauthorizedAccessException)
        {
            DatabaseLog.Unresolved(logger, partition, failure.Message);
            return LogOutcome.Unknown;
        }

        _spilled[row.Partition] = row;
        if (Interlocked.Increment(ref _requests) == 1)
        {
            health.Observe(CopyInBackgroundAsync(), "commits");
        }

        return LogOutcome.Written;
    }

    // A transaction of SQLite that has ended without a commit has no effect.
    public async Task<bool> IsLastAsync(LogRow row)
    {
        try
        {
            return await HasAsync(row);
        }
        catch (StorageException)
        {
            return false;
        }
    }

    // A file cannot stop the transaction of another host. The partition is loaded again, and its claim can.
    public Task<LogOutcome> CancelAsync(PartitionId partition, LogRow cancellation) =>
        Task.FromResult(LogOutcome.Unknown);

    public async Task FlushAsync(CancellationToken ct)
    {
        foreach (var spilled in _spilled.ToArray())
        {
            LogRow last;
            do
            {
                last = await database.Copies.TransactAsync(
                    session => folder.CopyAsync(session, spilled.Key, CopiedRowsMax),
                    database.Copies.Timeout,
                    ct
                );
                folder.DeleteThrough(last);
            } while (last.Position < spilled.Value.Position && folder.Contains(last.Next(default)));

            _spilled.TryRemove(spilled);
        }
    }

    public Task FlushAsync(Session session, long partition) => folder.CopyAsync(session, partition);

    // The next owner copies the rows that remain.
    public async ValueTask DisposeAsync()
    {
        _stopping.CancelAfter(StopTimeout);
        await FlushAsync(_stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _stopping.CancelAsync();
        _stopping.Dispose();
    }

    private async Task<bool> TryInsertAsync(LogRow row, byte[] data)
    {
        using var wait = new CancellationTokenSource(LockTimeout);
        try
        {
            return await database.Commits.ExecuteAsync(
                    row.ToAppend(database.Tables, data),
                    wait.Token,
                    LockTimeout
                ) == 1;
        }
        catch (Exception failure) when (failure is StorageException or OperationCanceledException)
        {
            // If the insert still succeeds, the file is only a copy of the row.
            return false;
        }
    }

    /// <summary>Returns whether a file or the table has a row, and no other epoch has begun.</summary>
    private async Task<bool> HasAsync(LogRow row)
    {
        // A file is deleted after its row has been committed.
        var isSpilled = folder.Contains(row);
        var last = await database.Commits.ReadAsync(
            session => LogRows.FindAsync(session, row.Partition),
            default
        );
        return last?.Epoch == row.Epoch && (isSpilled || last.Position >= row.Position);
    }

    private Task<bool> CopyInBackgroundAsync()
    {
        var delays = new Backoff(TimeSpan.FromMilliseconds(10), TimeSpan.FromSeconds(5));
        var ct = _stopping.Token;
        var loop = new BackgroundLoop(TimeProvider.System, delays, ct)
        {
            Work = (health, Work, database.Name),
            IsTransient = _ => true,
        };
        return loop.RunAsync(async () =>
        {
            var requests = Volatile.Read(ref _requests);
            await FlushAsync(ct);
            return Interlocked.Add(ref _requests, -requests) == 0 ? Round.Done : Round.Again;
        });
    }
}
