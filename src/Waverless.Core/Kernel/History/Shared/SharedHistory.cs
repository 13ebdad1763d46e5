using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Kv;

namespace Waverless.History;

/// <summary>
/// Copies the failures of this node to the cluster's database in the background, and reads the failures of
/// all nodes, including former ones. Thread-safe.
/// </summary>
internal sealed class SharedHistory(
    SharedHistorySettings settings,
    AppCatalog catalog,
    BackgroundTasks tasks,
    HistoryMetrics metrics
) : IHistoryReader
{
    private const string Subject = "invocation history in the database";

    /// <summary>A node trims the store whenever it has written this fraction of the size limit.</summary>
    private const int TrimDivisor = 16;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan TrimInterval = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly List<FailureRecord> _waiting = [];
    private long _waitingBytes;

    // Bytes that the node may write before the next trim.
    private long _room;
    private bool _isWriting;
    private TaskCompletionSource? _flush;
    private ITimer? _timer;

    private long OldestMicros =>
        Math.Max(0, (tasks.NowMs * 1_000) - (long)settings.Retention.TotalMicroseconds);

    public void Start()
    {
        _timer = tasks.CreateTimer(() =>
        {
            lock (_lock)
            {
                _room = -1;
                BeginWriting();
            }
        });
        _timer.Change(TrimInterval, TrimInterval);
    }

    /// <summary>Adds a record, or drops the record if the queue is full.</summary>
    public void Add(FailureRecord record)
    {
        lock (_lock)
        {
            if (_waitingBytes + record.Bytes.Length > HistoryLimits.QueueBytesMax)
            {
                metrics.RecordDropped(1, "database_behind");
                return;
            }

            _waiting.Add(record);
            _waitingBytes += record.Bytes.Length;
            BeginWriting();
        }
    }

    public async ValueTask<HistoryPage> ListAsync(HistoryFilter filter)
    {
        var search = new PageSearch(filter);
        await ReadAsync(search, filter, id: null);
        return search.ToPage();
    }

    public async ValueTask<HistoryEntry?> FindAsync(HistoryId id)
    {
        var search = new EntrySearch(id);
        await ReadAsync(search, new HistoryFilter(), id);
        return search.Found;
    }

    /// <summary>Waits a limited time until the added records are stored. Returns whether they are.</summary>
    public async Task<bool> FlushAsync()
    {
        Task flushed;
        lock (_lock)
        {
            if (!_isWriting)
            {
                return true;
            }

            flushed = (_flush ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }

        return await flushed.EndsWithinAsync(FlushTimeout, tasks.Delays);
    }

    public async Task StopAsync()
    {
        await (_timer?.DisposeAsync() ?? default);
        await FlushAsync();
    }

    private Task ReadAsync(IHistorySearch search, HistoryFilter filter, HistoryId? id) =>
        settings.Store.ReadAsync(
            new InvocationHistory.WithoutDeleted(search, catalog.Removals),
            filter with
            {
                SinceMicros = Math.Max(filter.SinceMicros, OldestMicros),
            },
            id
        );

    private void BeginWriting()
    {
        if (!_isWriting)
        {
            _isWriting = true;
            tasks.Start(WriteAsync);
        }
    }

    private async Task WriteAsync()
    {
        var isAbandoned = false;
        TaskCompletionSource? flush = null;
        var loop = new BackgroundLoop(tasks.Delays, RetryDelay)
        {
            Work = (tasks.Health, HistoryWork.History, Subject),
        };
        await loop.RunAsync(async () =>
        {
            FailureRecord[] batch;
            lock (_lock)
            {
                if (isAbandoned || (_waiting.Count == 0 && _room >= 0))
                {
                    flush?.SetResult();
                    _flush?.SetResult();
                    (_isWriting, _flush) = (false, null);
                    return Round.Done;
                }

                if (flush is null)
                {
                    (flush, _flush) = (_flush, null);
                }

                batch = [.. _waiting];
            }

            try
            {
                await StoreAsync(batch);
                flush?.SetResult();
                flush = null;
                return Round.Again;
            }
            catch (StorageException failure)
            {
                isAbandoned = tasks.IsStopping;
                return Round.Failed(failure.Message) with
                {
                    Delay = isAbandoned ? TimeSpan.Zero : null,
                };
            }
        });
    }

    private async Task StoreAsync(FailureRecord[] batch)
    {
        if (batch.Length > 0)
        {
            await settings.Store.AppendAsync(batch);
        }

        var bytes = batch.Sum(record => record.Bytes.Length);
        lock (_lock)
        {
            _waiting.RemoveRange(0, batch.Length);
            _waitingBytes -= bytes;
            _room -= bytes;
            if (_room >= 0)
            {
                return;
            }
        }

        await settings.Store.TrimAsync(OldestMicros, settings.BytesMax);
        lock (_lock)
        {
            _room = settings.BytesMax / TrimDivisor;
        }
    }
}
