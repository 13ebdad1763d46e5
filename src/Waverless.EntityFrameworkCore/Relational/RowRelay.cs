using System.Data;
using System.Data.Common;
using System.Diagnostics;
using Waverless.Concurrency;
using Waverless.Kv;
using Waverless.Sql;
using Waverless.Storage.Postgres;

namespace Waverless.EntityFrameworkCore.Relational;

/// <summary>Decides when this host delivers the rows of the outbox. Thread-safe.</summary>
/// <remarks>ADO.NET reports no commits, so the relay checks the objects of open transactions.</remarks>
internal sealed class RowRelay(RowDelivery delivery, StoreRecords records) : IDisposable
{
    private const int PollIntervalMs = 1_000;
    private const int WatchIntervalMaxMs = 50;

    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly List<Sending> _sending = [];
    private TaskCompletionSource _wake = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource<string?>? _flush;
    private long _sentAt;
    private long _pollAt;
    private bool _isStopped;

    /// <summary>Null before the first send or the start of the host.</summary>
    public Task? Running { get; private set; }

    public bool HasSends => _sending.Count > 0;

    public bool IsSending(long subject)
    {
        lock (_gate)
        {
            return _sending.Exists(one => one.Subjects.Contains(subject));
        }
    }

    /// <summary>Returns whether an open transaction has inserted a row.</summary>
    public bool HasSent(HostConnection on, long token)
    {
        lock (_gate)
        {
            return Find(on)?.Tokens.Contains(token) == true;
        }
    }

    /// <summary>Delivers rows as soon as their transaction has ended.</summary>
    public void Watch(HostConnection on, List<RowHead> rows)
    {
        lock (_gate)
        {
            if (Find(on) is not { } sending)
            {
                _sending.Add(sending = new(on));
            }

            sending.Tokens.UnionWith(rows.Select(row => row.Token));
            sending.Subjects.UnionWith(rows.SelectMany(row => (long[])[row.Order, row.Job]));
            _sentAt = Stopwatch.GetTimestamp();
            Wake();
        }
    }

    /// <inheritdoc cref="IWorkOutbox.FlushAsync"/>
    public async Task FlushAsync(bool retries, CancellationToken ct)
    {
        Task<string?> flushed;
        lock (_gate)
        {
            if (_isStopped)
            {
                return;
            }

            flushed = (_flush ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            _pollAt = retries ? 0 : _pollAt;
            Wake();
        }

        await ((Task)flushed)
            .WaitAsync(FlushTimeout, ct)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        ct.ThrowIfCancellationRequested();
        if (
            (
                flushed.IsCompleted
                    ? await flushed
                    : "It has too many messages, or its table is locked."
            ) is
            { } reason
        )
        {
            throw new StorageException(
                StorageError.Unavailable,
                $"The outbox is delayed. {reason}"
            );
        }
    }

    public void Wake()
    {
        lock (_gate)
        {
            _wake.TrySetResult();
            if (Running is null && !_isStopped)
            {
                var ct = _stopping.Token;
                using var detached = ExecutionContext.SuppressFlow();
                Running = Task.Run(() => RunAsync(ct), CancellationToken.None);
            }
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            if (_isStopped)
            {
                return;
            }

            _isStopped = true;
        }

        _stopping.Cancel();
        _stopping.Dispose();
    }

    private async Task RunAsync(CancellationToken ct)
    {
        try
        {
            await records.Node.Readiness.EnsureOpen().WaitAsync(ct);
            while (!ct.IsCancellationRequested)
            {
                var delay =
                    await TryRunOnceAsync(ct) && HasSends
                        ? Math.Min(
                            Stopwatch.GetElapsedTime(_sentAt).TotalMilliseconds / 4,
                            WatchIntervalMaxMs
                        )
                        : _pollAt - Environment.TickCount64;
                await _wake.Task.EndsWithinAsync(
                    TimeSpan.FromMilliseconds(Math.Max(1, (long)delay)),
                    TimeProvider.System,
                    ct
                );
            }
        }
        finally
        {
            lock (_gate)
            {
                _isStopped = true;
                _flush?.SetResult(null);
            }
        }
    }

    private Sending? Find(HostConnection on) =>
        _sending.FindLast(one => Equals(one.Transaction, on.Transaction) && !one.HasEnded());

    /// <summary>Delivers rows if there is a reason to. Returns false if the database has failed.</summary>
    private async Task<bool> TryRunOnceAsync(CancellationToken ct)
    {
        TaskCompletionSource<string?>? flush;
        HashSet<Sending> ended;
        bool isDue;
        lock (_gate)
        {
            (flush, _flush, ended) = (_flush, null, [.. _sending.Where(one => one.HasEnded())]);
            _wake = new(TaskCreationOptions.RunContinuationsAsynchronously);
            isDue = Environment.TickCount64 >= _pollAt;
            _pollAt = isDue ? Environment.TickCount64 + PollIntervalMs : _pollAt;
        }

        var (error, began) = (default(string), Environment.TickCount64);
        try
        {
            if (isDue || flush is not null || ended.Count > 0)
            {
                await delivery.RunAsync(retries: isDue, ct);
            }

            lock (_gate)
            {
                _sending.RemoveAll(ended.Contains);
                if (isDue && _flush is null && delivery.Waiting is not [])
                {
                    // Many waiting rows must not occupy a processor with their retries.
                    _pollAt = Math.Max(_pollAt, began + (5 * (Environment.TickCount64 - began)));
                }
            }
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            error =
                e is DbException
                    ? $"{e.Message} Check that the database is available, "
                        + "and has the tables of AddWaverlessTables."
                    : e.Message;
        }

        if (isDue && !ct.IsCancellationRequested)
        {
            records.Node.Health.Report(
                PostgresWork.HostOutbox,
                "the outbox",
                error ?? delivery.Problem
            );
        }

        flush?.SetResult(error);
        return error is null;
    }

    /// <summary>A transaction whose rows have had no delivery attempt.</summary>
    private sealed class Sending
    {
        private readonly HostConnection _on;
        private readonly NamedTransaction? _local;
        private volatile bool _hasEnded;

        public Sending(HostConnection on)
        {
            (_on, _hasEnded) = (on, on.Transaction is null);
            _local = on.Transaction is DbTransaction local ? new(local) : null;
            (on.Transaction as System.Transactions.Transaction)?.TransactionCompleted += (_, _) =>
                _hasEnded = true;
        }

        public object? Transaction => _on.Transaction;

        public HashSet<long> Tokens { get; } = [];

        public HashSet<long> Subjects { get; } = [];

        public bool HasEnded()
        {
            if (
                !_hasEnded
                && _local is not null
                && (
                    _on.Connection.State is ConnectionState.Closed or ConnectionState.Broken
                    || _local.Identity is null
                )
            )
            {
                _hasEnded = true;
            }

            return _hasEnded;
        }
    }
}
