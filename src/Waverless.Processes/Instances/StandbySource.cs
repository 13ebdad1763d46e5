using Microsoft.Extensions.Logging;
using Waverless.Concurrency;

namespace Waverless.Processes.Instances;

/// <summary>
/// Keeps a second process ready, which takes over when the active one has ended. The second process
/// uses memory even while the app is idle. Thread-safe.
/// </summary>
/// <param name="app">Name of the app, for log messages.</param>
/// <param name="inner">Provides the processes. It is disposed together with this object.</param>
/// <param name="options">Timeout for stopping a process.</param>
/// <param name="log">Logger for failed starts.</param>
internal sealed class StandbySource(
    string app,
    IInstanceSource inner,
    ProcessOptions options,
    ILogger log
) : IInstanceSource
{
    /// <summary>
    /// Delay before the next standby process is started. Starting it immediately would slow down the
    /// calls that are waiting for the active process.
    /// </summary>
    private static readonly TimeSpan _startDelay = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _closing = new();

    // Uses the system clock, like all code that waits for processes.
    private readonly StartBackoff _backoff = new(TimeProvider.System);
    private volatile TaskCompletionSource _isNeeded = new();
    private bool _isClosed;
    private Task<ProcessInstance?> _next = Task.FromResult<ProcessInstance?>(null);

    public async Task<ProcessInstance> StartAsync(CancellationToken ct)
    {
        _isNeeded.TrySetResult();
        var instance = await TakeAsync(ct) ?? await inner.StartAsync(ct);
        _isNeeded = new();
        Prepare(_startDelay);
        return instance;
    }

    public bool CanOptimize(ProcessInstance idle) => inner.CanOptimize(idle);

    public Task<ProcessInstance> OptimizeAsync(ProcessInstance idle, CancellationToken ct) =>
        inner.OptimizeAsync(idle, ct);

    public async ValueTask DisposeAsync()
    {
        Task<ProcessInstance?> last;
        lock (_gate)
        {
            (_isClosed, last) = (true, _next);
        }

        await _closing.CancelAsync();
        if (await last is { } left)
        {
            await left.StopAsync(options.StopTimeout);
        }

        _closing.Dispose();
        await inner.DisposeAsync();
    }

    /// <summary>
    /// Takes the standby process, and waits if the process is still starting. Returns null if there is
    /// none.
    /// </summary>
    private async Task<ProcessInstance?> TakeAsync(CancellationToken ct)
    {
        while (true)
        {
            var next = Volatile.Read(ref _next);
            var ready = await next.WaitAsync(ct);
            lock (_gate)
            {
                if (_next != next)
                {
                    // The standby process has ended, and another one is being started.
                    continue;
                }

                _next = Task.FromResult<ProcessInstance?>(null);
            }

            if (ready is { IsAlive: true })
            {
                ready.Connection.ResetIdle();
                return ready;
            }

            ready?.Kill();
            return null;
        }
    }

    private void Prepare(TimeSpan pause)
    {
        lock (_gate)
        {
            if (!_isClosed)
            {
                var closing = _closing.Token;
                _next = Task.Run(() => PrepareAsync(pause, closing), CancellationToken.None);
                WatchAsync(_next).LogFailure(log, "a standby process");
            }
        }
    }

    private async Task<ProcessInstance?> PrepareAsync(TimeSpan pause, CancellationToken closing)
    {
        while (!closing.IsCancellationRequested)
        {
            await _isNeeded.Task.EndsWithinAsync(pause, TimeProvider.System, closing);
            try
            {
                closing.ThrowIfCancellationRequested();
                return await inner.StartAsync(closing);
            }
            catch (StartFailedException e)
            {
                Log.StandbyFailed(log, app, e.Message);
                if (_isNeeded.Task.IsCompleted)
                {
                    // Do not retry, because a caller is waiting for this process. The caller starts
                    // its own process instead, and reports the error if that start also fails.
                    return null;
                }

                lock (_gate)
                {
                    _backoff.Fail(e.Message);
                    pause = _backoff.Remaining;
                }
            }
            catch (OperationCanceledException)
            {
                // The cancellation is expected when the app is unloaded.
            }
        }

        return null;
    }

    /// <summary>Watches a standby process, and replaces it if it ends before it is used.</summary>
    private async Task WatchAsync(Task<ProcessInstance?> next)
    {
        if (await next is not { } standing)
        {
            return;
        }

        var since = TimeProvider.System.GetTimestamp();
        var reason = await standing.Connection.Lost;
        lock (_gate)
        {
            if (_isClosed || _next != next)
            {
                // The process is no longer on standby: a caller has taken it, or this object is being
                // disposed.
                return;
            }

            var lifetime = TimeProvider.System.GetElapsedTime(since);
            _backoff.End(reason, wasSound: lifetime >= StartBackoff.MinHealthyDuration);
            Prepare(_backoff.Remaining);
        }

        Log.StandbyFailed(log, app, await standing.GetExitReasonAsync());
        standing.Kill();
    }
}
