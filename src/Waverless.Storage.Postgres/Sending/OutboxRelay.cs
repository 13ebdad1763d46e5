using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Waverless.Compatibility;
using Waverless.Concurrency;
using Waverless.Hosting;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Storage.Postgres.Sql;

namespace Waverless.Storage.Postgres.Sending;

/// <summary>Decides when this host delivers the rows of the outbox. Thread-safe.</summary>
/// <remarks>
/// The host asks the database for the end of its own transactions, because Npgsql reports no commits and
/// <c>NOTIFY</c> would serialize them. A slower poll finds the rows of hosts that have crashed.
/// </remarks>
internal sealed class OutboxRelay(
    OutboxTable table,
    ApplicationDatabase database,
    HostStop stop,
    IServiceProvider services
) : IHostedService, IDisposable
{
    private const string Subject = "the outbox";
    private const int PollIntervalMs = 1_000;
    private const int WatchIntervalMinMs = 2;
    private const int WatchIntervalMaxMs = 50;

    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stopping = new();

    // The hashes of the subjects that each transaction of this host has sent.
    private readonly Dictionary<long, HashSet<long>> _sending = [];

    // The orders whose first row has failed, in the sequence of their retries.
    private readonly Queue<(long Order, string Reason)> _held = new();
    private TaskCompletionSource _wake = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource<string?>? _flush;
    private Task? _running;
    private long _sentAt;
    private long _pollAt;
    private bool _hasFailed;
    private bool _isDisposed;

    public bool HasSends => _sending.Count > 0;

    // The node is created with the outbox.
    public Node Node => field ??= services.GetRequiredService<Node>();

    public bool IsSending(string subject)
    {
        if (!HasSends)
        {
            return false;
        }

        var hash = OutboxTable.HashOf(subject);
        lock (_gate)
        {
            return _sending.Values.Any(subjects => subjects.Contains(hash));
        }
    }

    /// <summary>Delivers the rows of a transaction as soon as it has ended.</summary>
    public void Watch(long transaction, IEnumerable<string> subjects)
    {
        var hashes = subjects.Select(OutboxTable.HashOf).ToHashSet();
        lock (_gate)
        {
            _sentAt = Stopwatch.GetTimestamp();
            if (_sending.TryAdd(transaction, hashes))
            {
                Wake();
            }
            else
            {
                _sending[transaction].UnionWith(hashes);
            }
        }
    }

    /// <inheritdoc cref="Waverless.Sql.IWorkOutbox.FlushAsync"/>
    public async Task FlushAsync(bool retries, CancellationToken ct)
    {
        Task<string?> flushed;
        lock (_gate)
        {
            // No other host adds rows for a test host.
            if (
                _stopping.IsCancellationRequested || (database.IsOfTest && !HasSends && !_hasFailed)
            )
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
        if ((flushed.IsCompleted ? await flushed : "It has too many messages.") is { } reason)
        {
            throw new StorageException(
                StorageError.Unavailable,
                $"The outbox is delayed. {reason}"
            );
        }
    }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        services
            .GetRequiredService<DeferredStart>()
            .WhenOpen(() =>
            {
                lock (_gate)
                {
                    if (services.GetRequiredService<Behaviors>().JoinServices)
                    {
                        Wake();
                    }
                }
            });

        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) =>
        stop.FlushLastAsync(EndAsync, cancellationToken);

    private async Task EndAsync(CancellationToken cancellationToken)
    {
        await WaitAsync(HasSends ? FlushAsync(retries: false, cancellationToken) : null)
            .ConfigureAwait(false);
        Dispose();
        await WaitAsync(_running).ConfigureAwait(false);

        // Another host, or the next start, delivers the remaining rows.
        async Task WaitAsync(Task? task) =>
            await (task ?? Task.CompletedTask)
                .WaitAsync(StopTimeout, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public void Dispose()
    {
        if (!Interlocked.Exchange(ref _isDisposed, true))
        {
            _stopping.Cancel();
            lock (_gate)
            {
                _flush?.TrySetResult(null);
                _stopping.Dispose();
            }
        }
    }

    private void Wake()
    {
        _wake.TrySetResult();
        if (_running is null && table.Exists && !_isDisposed)
        {
            var ct = _stopping.Token;
            using var detached = ExecutionContext.SuppressFlow();
            _running = Task.Run(() => RunAsync(ct), CancellationToken.None);
        }
    }

    private async Task RunAsync(CancellationToken ct)
    {
        await Node
            .Readiness.Task.WaitAsync(ct)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var delivery = new OutboxDelivery(Node, table, database.Connections);
        while (!ct.IsCancellationRequested)
        {
            var isReachable = await TryRunOnceAsync(delivery, ct);
            var quiet = Stopwatch.GetElapsedTime(_sentAt).TotalMilliseconds;
            var delay =
                HasSends && isReachable
                    ? Math.Clamp(quiet / 4, WatchIntervalMinMs, WatchIntervalMaxMs)
                : _hasFailed || !database.IsOfTest
                    ? Math.Max(WatchIntervalMinMs, _pollAt - Environment.TickCount64)
                : Timeout.Infinite;
            await _wake.Task.EndsWithinAsync(
                TimeSpan.FromMilliseconds((int)delay),
                TimeProvider.System,
                ct
            );
        }
    }

    /// <summary>Delivers rows if there is a reason to. Returns false if the database has failed.</summary>
    private async Task<bool> TryRunOnceAsync(OutboxDelivery delivery, CancellationToken ct)
    {
        TaskCompletionSource<string?>? flush;
        long[] watched;
        bool isDue;
        lock (_gate)
        {
            (flush, _flush, watched) = (_flush, null, [.. _sending.Keys]);
            _wake = new(TaskCreationOptions.RunContinuationsAsynchronously);
            isDue = Environment.TickCount64 >= _pollAt;
            _pollAt = isDue ? Environment.TickCount64 + PollIntervalMs : _pollAt;
        }

        var (ended, error) = (new List<long>(), default(string));
        try
        {
            ended = watched is [] ? [] : await table.FindEndedAsync(watched, ct);
            if (isDue || flush is not null || ended.Count > 0)
            {
                await DeliverAsync(delivery, retries: isDue, ct);
            }
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            (ended, error) = ([], e.Message);
        }

        var reason = error ?? (_held.TryPeek(out var next) ? next.Reason : null);
        if (isDue && !ct.IsCancellationRequested)
        {
            Node.Health.Report(PostgresWork.HostOutbox, Subject, reason);
        }

        lock (_gate)
        {
            _hasFailed = reason is not null;
            ended.ForEach(transaction => _sending.Remove(transaction));
        }

        flush?.SetResult(error);
        return error is null;
    }

    private async Task DeliverAsync(OutboxDelivery delivery, bool retries, CancellationToken ct)
    {
        // Retries continue only while they succeed, so that many failing rows cannot delay the others.
        int left;
        do
        {
            left = retries ? Math.Max(0, _held.Count - OutboxTable.PageMax) : _held.Count;
            while (_held.Count > left)
            {
                _held.Dequeue();
            }

            byte[]? end = null;
            while (
                await table.ReadAsync([.. _held.Select(one => one.Order)], ct)
                    is [.., var last] page
            )
            {
                foreach (var (row, reason) in await delivery.DeliverAsync(page, ct))
                {
                    _held.Enqueue((row.Order, $"a message to '{row.Target}' is waiting. {reason}"));
                }

                if (!last.IsBefore(end ??= last.NewestKey))
                {
                    break;
                }
            }
        } while (retries && left > 0 && _held.Count == left);
    }
}
