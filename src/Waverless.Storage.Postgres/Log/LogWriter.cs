using Npgsql;
using Waverless.Kv.Logs;
using Waverless.Storage.Postgres.Database;

namespace Waverless.Storage.Postgres.Log;

/// <summary>
/// Appends entries to the log. An entry is sent immediately if a connection is free. Otherwise it
/// waits, and is sent together with the other waiting entries in one transaction. Thread-safe.
/// </summary>
internal sealed class LogWriter(PostgresConnections connections, LogResolver resolver)
{
    /// <summary>Maximum number of simultaneous transactions.</summary>
    private const int ConnectionsMax = 8;

    private const int EntriesMax = 64;
    private const int BytesMax = 8 * 1024 * 1024;

    /// <summary>
    /// Time to wait for the database to confirm a write. After this time, a second connection
    /// checks whether the write succeeded.
    /// </summary>
    /// <remarks>
    /// The first connection stays open. Closing it could cancel a commit that is waiting for a
    /// standby server.
    /// </remarks>
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(3);

    private readonly Lock _gate = new();
    private readonly Queue<LogEntry> _waiting = new();
    private int _running;

    /// <summary>Appends an entry.</summary>
    public ValueTask<LogOutcome> AppendAsync(LogEntry entry)
    {
        lock (_gate)
        {
            if (_running == ConnectionsMax)
            {
                _waiting.Enqueue(entry);
                return entry.Task;
            }

            _running++;
        }

        return WriteFirstAsync(entry);
    }

    /// <summary>
    /// Determines whether a log entry was stored. Used for entries that were written in a function's
    /// own database transaction.
    /// </summary>
    public Task<LogOutcome> FindAsync(LogEntry entry) => resolver.ResolveAsync(entry);

    private async ValueTask<LogOutcome> WriteFirstAsync(LogEntry entry)
    {
        try
        {
            return await WriteAsync(entry).ConfigureAwait(false);
        }
        finally
        {
            Continue();
        }
    }

    private async ValueTask<LogOutcome> WriteAsync(LogEntry entry)
    {
        try
        {
            var rows = await SendAsync(entry).WaitAsync(ResponseTimeout).ConfigureAwait(false);
            if (rows == 1)
            {
                return LogOutcome.Written;
            }
        }
        catch (Exception e) when (PostgresConnections.IsFailure(e))
        {
            // The entry may have been stored despite the error. ResolveAsync checks that.
            entry.MayBeStored = true;
        }

        return await resolver.ResolveAsync(entry).ConfigureAwait(false);
    }

    private async Task<int> SendAsync(LogEntry entry)
    {
        await using var connection = await connections.OpenAsync(default).ConfigureAwait(false);
        return await entry.AppendAsync(connection).ConfigureAwait(false);
    }

    /// <summary>
    /// Called after a write. Starts writing the waiting entries, or frees the connection slot if none
    /// are waiting.
    /// </summary>
    private void Continue()
    {
        lock (_gate)
        {
            if (_waiting.Count == 0)
            {
                _running--;
                return;
            }
        }

        _ = WriteWaitingAsync();
    }

    private async Task WriteWaitingAsync()
    {
        while (Take() is { Count: > 0 } entries)
        {
            var written = await WriteAllAsync(entries).ConfigureAwait(false);
            for (var i = 0; i < entries.Count; i++)
            {
                if (written[i])
                {
                    entries[i].Complete(LogOutcome.Written);
                }
                else
                {
                    _ = ResolveAsync(entries[i]);
                }
            }
        }
    }

    private async Task ResolveAsync(LogEntry entry) =>
        entry.Complete(await resolver.ResolveAsync(entry).ConfigureAwait(false));

    private List<LogEntry> Take()
    {
        var entries = new List<LogEntry>();
        var bytes = 0;
        lock (_gate)
        {
            while (entries.Count < EntriesMax && bytes < BytesMax && _waiting.TryDequeue(out var e))
            {
                entries.Add(e);
                bytes += e.Bytes;
            }

            if (entries.Count == 0)
            {
                _running--;
            }
        }

        // All transactions lock the rows of the partitions in this order, which prevents deadlocks.
        entries.Sort(static (a, b) => a.Head.Id.CompareTo(b.Head.Id));
        return entries;
    }

    /// <summary>Writes entries in one transaction. Returns which of them are stored.</summary>
    private async Task<bool[]> WriteAllAsync(List<LogEntry> entries)
    {
        try
        {
            return await SendAllAsync(entries).WaitAsync(ResponseTimeout).ConfigureAwait(false);
        }
        catch (Exception e) when (PostgresConnections.IsFailure(e))
        {
            entries.ForEach(static entry => entry.MayBeStored = true);
            return new bool[entries.Count];
        }
    }

    private async Task<bool[]> SendAllAsync(List<LogEntry> entries)
    {
        await using var connection = await connections.OpenAsync(default).ConfigureAwait(false);
        await using var batch = new NpgsqlBatch(connection) { Timeout = 0 };
        foreach (var entry in entries)
        {
            batch.BatchCommands.Add(entry.ToBatchCommand());
        }

        await batch.ExecuteNonQueryAsync().ConfigureAwait(false);
        return [.. batch.BatchCommands.Cast<NpgsqlBatchCommand>().Select(IsStored)];

        static bool IsStored(NpgsqlBatchCommand command) => command.RecordsAffected == 1;
    }
}
