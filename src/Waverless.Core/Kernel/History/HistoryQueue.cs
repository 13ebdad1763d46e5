using Waverless.Concurrency;

namespace Waverless.History;

/// <summary>
/// Passes history records to the store in the background, so that invocations do not wait for the
/// store. Records are written in batches. If the queue is full, new records are dropped and
/// counted.
/// </summary>
internal sealed class HistoryQueue(
    IHistoryStore store,
    TaskScheduler scheduler,
    HistoryMetrics metrics
)
{
    private readonly Lock _gate = new();
    private List<byte[]> _waiting = [];
    private List<byte[]> _spare = [];
    private long _bytes;
    private bool _isWriting;
    private TaskCompletionSource? _flush;

    /// <summary>Receives the outcome of each write.</summary>
    public BackgroundHealth Health { get; init; } = new();

    /// <summary>Adds a record, or drops it if the queue is full.</summary>
    public void Add(byte[] record)
    {
        lock (_gate)
        {
            if (_bytes + record.Length > HistoryLimits.QueueBytesMax)
            {
                metrics.RecordDropped(1, "queue_full");
                return;
            }

            _bytes += record.Length;
            _waiting.Add(record);
            if (_isWriting)
            {
                return;
            }

            _isWriting = true;
        }

        Health.Observe(
            Task.Factory.StartNew(
                Write,
                CancellationToken.None,
                TaskCreationOptions.DenyChildAttach,
                scheduler
            ),
            "the history"
        );
    }

    /// <summary>
    /// Waits until all records that are in the queue at the time of the call are written.
    /// </summary>
    public Task FlushAsync()
    {
        lock (_gate)
        {
            if (!_isWriting)
            {
                return Task.CompletedTask;
            }

            _flush ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _flush.Task;
        }
    }

    private void Write()
    {
        while (true)
        {
            List<byte[]> batch;
            TaskCompletionSource? flush;
            lock (_gate)
            {
                // Pending flush requests complete after this batch. They do not wait for later
                // records.
                (flush, _flush) = (_flush, null);
                if (_waiting.Count == 0)
                {
                    _isWriting = false;
                    flush?.SetResult();
                    return;
                }

                (batch, _waiting) = (_waiting, _spare);
                _bytes = 0;
            }

            var failure = Append(batch);
            Health.Report(HistoryWork.History, "invocation history", failure);
            if (failure is null)
            {
                metrics.RecordStored(batch.Count);
            }
            else
            {
                metrics.RecordDropped(batch.Count, "store_failed");
            }

            flush?.SetResult();
            batch.Clear();
            _spare = batch;
        }
    }

    /// <summary>
    /// Writes a batch. Returns the reason if the store failed, otherwise null. Exceptions are caught,
    /// because callers that wait for a flush must not wait forever.
    /// </summary>
    private string? Append(List<byte[]> batch)
    {
        try
        {
            return store.Append(batch) ? null : "The folder of the history cannot be written";
        }
        catch (Exception failure)
        {
            return failure.Message;
        }
    }
}
