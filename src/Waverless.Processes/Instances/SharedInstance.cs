using System.ComponentModel;
using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Waverless.Concurrency;
using Waverless.Processes.Wire;

namespace Waverless.Processes.Instances;

/// <summary>
/// Manages the single process of an app version. The process is started on demand, restarted after
/// a crash and stopped after an idle timeout. Thread-safe.
/// </summary>
/// <param name="app">Name of the app, for log messages.</param>
/// <param name="source">Provides the processes. It is disposed together with this object.</param>
/// <param name="options">Timeouts.</param>
/// <param name="time">Clock for the delays between starts.</param>
/// <param name="log">Logger for starts and ends of the process.</param>
internal sealed class SharedInstance(
    string app,
    IInstanceSource source,
    ProcessOptions options,
    TimeProvider time,
    ILogger log
) : IAsyncDisposable
{
    /// <summary>
    /// Longest restart delay that callers wait for. If the delay is longer, their calls fail.
    /// </summary>
    public static readonly TimeSpan MaxRestartDelay = TimeSpan.FromSeconds(1);

    /// <summary>Number of missed pings after which the process counts as hung.</summary>
    private const int MissedPingsMax = 4;

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _closing = new();
    private readonly StartBackoff _backoff = new(time);
    private Task<ProcessInstance>? _start;
    private volatile ProcessInstance? _running;
    private Task<ProcessInstance>? _optimization;
    private bool _isClosed;

    public StartupContext Startup { get; init; }

    /// <summary>The app's name.</summary>
    public string App => app;

    /// <summary>Time after which a process without calls is stopped. Null if the node decides.</summary>
    public TimeSpan? IdleTimeout => options.FixedIdleTimeout;

    /// <summary>Whether the idle timeout is suspended, because the node expects a call.</summary>
    public bool IsHeld { get; set; }

    /// <summary>Whether the process is running, or is paused for a checkpoint.</summary>
    public bool IsWarm
    {
        get
        {
            lock (_gate)
            {
                return _optimization is { IsCompleted: false }
                    || _running is { IsAlive: true, Users.IsClosed: false };
            }
        }
    }

    /// <summary>Duration of the last start. Null before the first start.</summary>
    public TimeSpan? StartDuration { get; private set; }

    /// <summary>Resident memory of the process, without its children. 0 if unknown.</summary>
    public long MemoryBytes
    {
        get
        {
            if (_running is not { IsAlive: true } running)
            {
                return 0;
            }

            try
            {
                using var process = Process.GetProcessById((int)running.Connection.Hello.Pid);
                return process.WorkingSet64;
            }
            catch (Exception e)
                when (e is ArgumentException or InvalidOperationException or Win32Exception)
            {
                // The process has ended, or has reported an id from another namespace.
                return 0;
            }
        }
    }

    /// <summary>
    /// Returns the process, starting it if necessary. The process keeps running until the caller
    /// calls <c>Exit()</c> on <see cref="ProcessInstance.Users"/>.
    /// </summary>
    /// <param name="ct">Cancels waiting for the process.</param>
    /// <param name="tells">
    /// True if the caller reports a failed start itself. The failure is then not logged.
    /// </param>
    /// <exception cref="StartFailedException">The process did not become ready.</exception>
    /// <exception cref="OperationCanceledException">Waiting was cancelled.</exception>
    public async ValueTask<ProcessInstance> EnterAsync(CancellationToken ct, bool tells = false)
    {
        while (true)
        {
            var instance = await GetOrStart(tells).WaitAsync(ct);
            if (instance.IsAlive && instance.Users.TryEnter())
            {
                return instance;
            }
        }
    }

    /// <summary>Stops the process if no caller is using it.</summary>
    public async ValueTask TrimAsync()
    {
        if (_running is { IsAlive: true } idle && idle.Users.TryClose())
        {
            Log.Idle(log, app, idle.Connection.IdleDuration.TotalSeconds);
            await idle.StopAsync(options.StopTimeout);
        }
    }

    /// <summary>Stops the process and prevents further starts.</summary>
    public async ValueTask DisposeAsync()
    {
        Task<ProcessInstance>? last;
        lock (_gate)
        {
            (_isClosed, last) = (true, _start);
        }

        await _closing.CancelAsync();
        _closing.Dispose();
        try
        {
            if (last is not null)
            {
                await (await last).StopAsync(options.StopTimeout);
            }
        }
        catch (StartFailedException)
        {
            // The process was not started, so there is nothing to stop.
        }
        finally
        {
            await source.DisposeAsync();
        }
    }

    /// <summary>Idle time after which a checkpoint of the process may be created.</summary>
    private TimeSpan CheckpointDelay => Min(TimeSpan.FromSeconds(1), options.IdleTimeout);

    private string UnloadedMessage => $"The app '{app}' is being replaced or unloaded.";

    private Task<ProcessInstance> GetOrStart(bool tells)
    {
        lock (_gate)
        {
            if (_start is { } known && !HasEnded(known))
            {
                return known;
            }

            if (_isClosed)
            {
                return Fail(UnloadedMessage);
            }

            var pause = _backoff.Remaining;
            if (pause > MaxRestartDelay)
            {
                return Fail(
                    $"The process of '{app}' has failed {_backoff.Failures} times in a row and will "
                        + $"be started again in {pause.TotalSeconds:F1} s. {_backoff.Reason}"
                );
            }

            return Begin(pause, source.StartAsync, tells);
        }
    }

    /// <summary>
    /// Returns whether a start has failed, or the started process has ended or is ending.
    /// </summary>
    private bool HasEnded(Task<ProcessInstance> start) =>
        start.IsCompleted && _running is not { IsAlive: true, Users.IsClosed: false };

    private static Task<ProcessInstance> Fail(string reason) =>
        Task.FromException<ProcessInstance>(new StartFailedException(reason));

    /// <summary>Starts a process. The caller must hold <c>_gate</c>.</summary>
    private Task<ProcessInstance> Begin(
        TimeSpan pause,
        Func<CancellationToken, Task<ProcessInstance>> start,
        bool tells
    )
    {
        // Read the token now, because its source may already be disposed when the task starts.
        var closing = _closing.Token;
        Startup.Run(() => _start = Task.Run(() => StartAsync(pause, start, tells, closing)));
        return _start!;
    }

    private async Task<ProcessInstance> StartAsync(
        TimeSpan pause,
        Func<CancellationToken, Task<ProcessInstance>> start,
        bool tells,
        CancellationToken ct
    )
    {
        WatchedRun.Detach();
        // The process's later log entries do not belong to the trace of the call that started the
        // process.
        Activity.Current = null;
        try
        {
            await Task.Delay(pause, time, ct);
            var since = time.GetTimestamp();
            var instance = _running = await start(ct);
            var took = time.GetElapsedTime(since);
            StartDuration = took;
            Log.Started(log, app, instance.Connection.Hello.Pid, took.TotalMilliseconds);
            WatchAsync(instance, ct).LogFailure(log, "a process");
            return instance;
        }
        catch (StartFailedException e)
        {
            lock (_gate)
            {
                _backoff.Fail(e.Message);
            }

            if (!tells)
            {
                Log.StartFailed(log, app, e.Message);
            }

            throw;
        }
        catch (OperationCanceledException e)
        {
            throw new StartFailedException(UnloadedMessage, e);
        }
    }

    /// <summary>Sends pings to the process until the process ends or is stopped.</summary>
    private async Task WatchAsync(ProcessInstance instance, CancellationToken closing)
    {
        var since = time.GetTimestamp();
        var pause = Min(options.SilenceTimeout, options.IdleTimeout) / MissedPingsMax;

        // Counts missed pings instead of measuring time, because the node itself may have been
        // suspended.
        var missed = 0;
        var leftOver = 0;
        while (instance.IsAlive && !closing.IsCancellationRequested)
        {
            await instance.Connection.Lost.EndsWithinAsync(pause, TimeProvider.System, closing);
            missed = instance.Connection.TakeActivityFlag() ? 0 : missed + 1;
            leftOver = instance.Connection.HasOnlyLeftOverCalls ? leftOver + 1 : 0;
            if (leftOver > 0 && pause * leftOver >= options.StopTimeout)
            {
                instance.Connection.Abort(
                    "The process was killed, because its version was replaced and its remaining "
                        + "functions ignored their cancellation."
                );
                instance.Kill();
            }
            else if (pause * missed >= options.SilenceTimeout)
            {
                Log.Silent(log, app, options.SilenceTimeout);
                instance.Connection.Abort(
                    $"The process did not respond for {options.SilenceTimeout} and was killed."
                );
                instance.Kill();
            }
            else if (instance.Connection.IdleDuration >= CheckpointDelay && TryOptimize(instance))
            {
                return;
            }
            else if (
                instance.Connection.IdleDuration >= options.IdleTimeout
                && !IsHeld
                && instance.Users.TryClose()
            )
            {
                Log.Idle(log, app, instance.Connection.IdleDuration.TotalSeconds);
                await instance.StopAsync(options.StopTimeout);
            }
            else
            {
                instance.Connection.Send(new Frame { Ping = new Ping() });
            }
        }

        if (!instance.IsStopping && !closing.IsCancellationRequested)
        {
            var end = await instance.GetExitReasonAsync();
            var lifetime = time.GetElapsedTime(since);
            Log.Ended(log, app, lifetime.TotalSeconds, end);
            lock (_gate)
            {
                var wasSound =
                    instance.Connection.HasCompletedCall
                    || lifetime >= StartBackoff.MinHealthyDuration;
                _backoff.End(end, wasSound);
            }
        }
    }

    /// <summary>
    /// Tries to use an idle process to speed up later starts, for example by checkpointing the
    /// process. New calls wait until a process is available again.
    /// </summary>
    private bool TryOptimize(ProcessInstance idle)
    {
        lock (_gate)
        {
            if (_isClosed || !source.CanOptimize(idle) || !idle.Users.TryClose())
            {
                return false;
            }

            _optimization = Begin(
                TimeSpan.Zero,
                ct => source.OptimizeAsync(idle, ct),
                tells: false
            );
            return true;
        }
    }

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;
}
