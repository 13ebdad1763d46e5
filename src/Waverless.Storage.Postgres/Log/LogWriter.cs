using System.Diagnostics;
using Waverless.Cluster;
using Waverless.Concurrency;
using Waverless.Kv.Logs;
using Waverless.Storage.Postgres.Connections;

namespace Waverless.Storage.Postgres.Log;

/// <summary>
/// Appends entries to the log. While few partitions write, each entry is sent immediately. When the
/// connections run out, entries wait and are sent in batches, each in one transaction. Thread-safe.
/// </summary>
/// <remarks>Each entry gets an outcome: after any exception, the resolver determines it.</remarks>
internal sealed class LogWriter(
    ConnectionQuota connections,
    LogResolver resolver,
    TimeSpan commitTimeout
)
{
    private const int EntriesMax = 256;
    private const int BytesMax = 8 * 1024 * 1024;

    /// <summary>
    /// Time for which a running batch keeps the next one from starting. Full batches save processor time,
    /// but a distant database needs several batches in flight.
    /// </summary>
    private static readonly TimeSpan BatchInterval = TimeSpan.FromMilliseconds(1);

    private readonly Lock _gate = new();
    private readonly Queue<LogEntry> _waiting = new();
    private int _running;
    private int _batches;
    private long _batchBegan;

    /// <summary>Appends an entry.</summary>
    public ValueTask<LogOutcome> AppendAsync(LogEntry entry)
    {
        bool isAlone;
        lock (_gate)
        {
            isAlone = _batches == 0 && _waiting.Count == 0 && _running < connections.Size;
            if (isAlone)
            {
                _running++;
            }
            else
            {
                _waiting.Enqueue(entry);
                StartBatchIfDue();
            }
        }

        return isAlone ? WriteAloneAsync(entry) : entry.Task;
    }

    /// <summary>
    /// Determines whether a log entry was stored. Used for entries that were written in a function's
    /// own database transaction.
    /// </summary>
    public Task<LogOutcome> FindAsync(LogEntry entry) => resolver.ResolveAsync(entry);

    private async ValueTask<LogOutcome> WriteAloneAsync(LogEntry entry)
    {
        var stored = await WriteAsync([entry]).ConfigureAwait(false);
        lock (_gate)
        {
            _running--;
            StartBatchIfDue();
        }

        return stored[0]
            ? LogOutcome.Written
            : await resolver.ResolveAsync(entry).ConfigureAwait(false);
    }

    /// <summary>The caller must hold the lock.</summary>
    private void StartBatchIfDue()
    {
        if (_waiting.Count > 0 && _running < connections.Size && IsBatchDue(_batches))
        {
            (_running, _batches, _batchBegan) = (
                _running + 1,
                _batches + 1,
                Stopwatch.GetTimestamp()
            );
            _ = WriteBatchesAsync();
        }
    }

    private bool IsBatchDue(int others) =>
        others == 0 || Stopwatch.GetElapsedTime(_batchBegan) >= BatchInterval;

    /// <summary>Writes batches until none is due. Never fails.</summary>
    private async Task WriteBatchesAsync()
    {
        WatchedRun.Detach();
        for (var isFirst = true; ; isFirst = false)
        {
            // Work that is already queued for the thread pool can add its entries to the batch.
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            if (Take(isFirst) is not { } entries)
            {
                return;
            }

            var stored = await WriteAsync(entries).ConfigureAwait(false);
            for (var i = 0; i < entries.Count; i++)
            {
                _ = CompleteAsync(entries[i], stored[i]);
            }
        }
    }

    /// <summary>Gives an entry of a batch its outcome. Never fails.</summary>
    private async Task CompleteAsync(LogEntry entry, bool isStored)
    {
        if (!isStored && !entry.MayBeStored)
        {
            // The batch may have skipped the entry because a checkpoint was starting.
            isStored = (await WriteAsync([entry]).ConfigureAwait(false))[0];
        }

        entry.Complete(
            isStored ? LogOutcome.Written : await resolver.ResolveAsync(entry).ConfigureAwait(false)
        );
    }

    /// <summary>Returns the next batch. If none is due, ends the writer and returns null.</summary>
    private List<LogEntry>? Take(bool isFirst)
    {
        List<LogEntry> entries;
        lock (_gate)
        {
            if (_waiting.Count == 0 || !(isFirst || IsBatchDue(_batches - 1)))
            {
                _running--;
                _batches--;
                return null;
            }

            _batchBegan = Stopwatch.GetTimestamp();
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
                    (session, ct) => EntryBatch.WriteAsync(session, entries, ct),
                    commitTimeout
                        + ClusterDeadlines.TimeToSend(entries.Sum(static entry => entry.Bytes)),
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
