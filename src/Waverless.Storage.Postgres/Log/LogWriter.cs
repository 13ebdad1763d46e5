using Waverless.Kv.Logs;
using Waverless.Storage.Postgres.Connections;

namespace Waverless.Storage.Postgres.Log;

/// <summary>
/// Appends entries to the log. An entry is sent immediately if a connection is free. Otherwise it
/// waits, and is sent together with the other waiting entries in one transaction. Thread-safe.
/// </summary>
/// <remarks>Each entry gets an outcome: after any exception, the resolver determines it.</remarks>
internal sealed class LogWriter(ConnectionQuota connections, LogResolver resolver)
{
    private const int EntriesMax = 64;
    private const int BytesMax = 8 * 1024 * 1024;

    /// <summary>
    /// Time to wait for the database to confirm a write. After this time, the resolver checks whether
    /// the write succeeded.
    /// </summary>
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(3);

    private readonly Lock _gate = new();
    private readonly Queue<LogEntry> _waiting = new();
    private int _running;

    /// <summary>Appends an entry.</summary>
    public ValueTask<LogOutcome> AppendAsync(LogEntry entry)
    {
        lock (_gate)
        {
            if (_running == connections.Size)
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
        var stored = await WriteAsync([entry]).ConfigureAwait(false);
        if (Take() is { } next)
        {
            _ = WriteWaitingAsync(next);
        }

        return stored[0]
            ? LogOutcome.Written
            : await resolver.ResolveAsync(entry).ConfigureAwait(false);
    }

    /// <summary>Writes entries until none are waiting. Never fails.</summary>
    private async Task WriteWaitingAsync(List<LogEntry>? entries)
    {
        for (; entries is not null; entries = Take())
        {
            var stored = await WriteAsync(entries).ConfigureAwait(false);
            for (var i = 0; i < entries.Count; i++)
            {
                _ = CompleteAsync(entries[i], stored[i]);
            }
        }
    }

    /// <summary>Gives an entry its outcome. Never fails.</summary>
    private async Task CompleteAsync(LogEntry entry, bool isStored) =>
        entry.Complete(
            isStored ? LogOutcome.Written : await resolver.ResolveAsync(entry).ConfigureAwait(false)
        );

    /// <summary>
    /// Returns the next waiting entries. If there are none, ends the writer and returns null.
    /// </summary>
    private List<LogEntry>? Take()
    {
        List<LogEntry> entries;
        lock (_gate)
        {
            if (_waiting.Count == 0)
            {
                _running--;
                return null;
            }

            entries = [];
            var bytes = 0;
            while (entries.Count < EntriesMax && bytes < BytesMax && _waiting.TryDequeue(out var e))
            {
                entries.Add(e);
                bytes += e.Bytes;
            }
        }

        // All transactions lock the rows of the partitions in this order, which prevents deadlocks.
        entries.Sort(static (a, b) => a.Head.Id.CompareTo(b.Head.Id));
        return entries;
    }

    /// <summary>Writes entries in one transaction. Returns which of them are stored. Never fails.</summary>
    private async Task<bool[]> WriteAsync(List<LogEntry> entries)
    {
        try
        {
            return await connections
                .RunAsync(
                    async (session, ct) =>
                    {
                        var statements = entries
                            .ConvertAll(static entry => entry.ToStatement())
                            .ToArray();
                        await session.ExecuteAsync(ct, statements).ConfigureAwait(false);
                        return Array.ConvertAll(
                            statements,
                            static append => append.RecordsAffected > 0
                        );
                    },
                    ResponseTimeout + LogEntry.TimeToSend(entries.Sum(static entry => entry.Bytes)),
                    CancellationToken.None
                )
                .ConfigureAwait(false);
        }
        catch (Exception)
        {
            // The resolver tries again, and logs the error if it persists.
            entries.ForEach(static entry => entry.MayBeStored = true);
            return new bool[entries.Count];
        }
    }
}
