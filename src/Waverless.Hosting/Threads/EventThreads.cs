using System.Diagnostics;
using System.Runtime;
using Microsoft.Extensions.Logging;
using Waverless.Concurrency;

namespace Waverless.Hosting.Threads;

/// <summary>
/// Keeps the events of .NET functions from starving the thread pool. A watchdog thread finds the pool
/// threads that events occupy, and the pool gets a replacement for each of them. Thread-safe.
/// </summary>
/// <remarks>The watchdog starts with the first event, and sleeps and later ends without events.</remarks>
/// <param name="threadsMax">Number of occupied threads at which new events are held back.</param>
/// <param name="processors">Number of threads that may compute at the same time.</param>
/// <param name="logger">Receives the warning that the pool cannot grow.</param>
internal sealed partial class EventThreads(int threadsMax, int processors, ILogger logger)
    : IDisposable
{
    private const int IntervalMs = 2;
    private const int BusyIntervalMs = 1;

    /// <summary>Number of samples after which unused threads are returned and idleness is checked.</summary>
    private const int SamplesPerRound = 16;

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Time that a stretch may take for compilation or garbage collection.</summary>
    private static readonly TimeSpan RuntimeDelay = TimeSpan.FromMilliseconds(10);

    private static readonly TimeSpan UsageInterval = TimeSpan.FromMilliseconds(30);

    private readonly HashSet<FunctionThreads> _functions = [];
    private readonly ThreadParker _parker = new();
    private volatile bool _isWatching;
    private volatile bool _hasWork;
    private bool _hasThread;
    private bool _isPoolFixed;
    private bool _hasWarned;
    private int _count;
    private int _peak;
    private long _runtimeWork;
    private (long Timestamp, TimeSpan Used, bool IsBusy) _usage;

    public Lock Lock { get; } = new();

    /// <summary>Changes the size of the pool. See <see cref="PoolReserve.TryChange"/>.</summary>
    public Func<int, bool> TryResizePool { get; init; } = PoolReserve.TryChange;

    public bool IsDisposed { get; private set; }

    /// <summary>Number of threads that this node has added to the pool's minimum.</summary>
    public int Reserved { get; private set; }

    public bool IsFull => _count >= ThreadsMax;

    /// <summary>Number of existing pool threads that neither events nor other work need.</summary>
    public int SpareThreads => Math.Max(0, ThreadPool.ThreadCount - _count - (2 * processors));

    /// <summary>Number of processors for each function that computes.</summary>
    public int ProcessorShare => ((processors - 1) / Math.Max(1, ComputingFunctions)) + 1;

    /// <summary>Number of threads for each function after the threads have run out.</summary>
    public int ThreadShare => Math.Max(1, ThreadsMax / Math.Max(1, _functions.Count));

    /// <summary>Null if only the configured limit applies.</summary>
    public HeapPressure? Pressure { get; init; }

    private int ComputingFunctions { get; set; }

    private int ThreadsMax => Math.Min(threadsMax, Pressure?.ThreadsMax ?? threadsMax);

    /// <summary>Creates the state of a function with the given timeout.</summary>
    public IFunctionThreads CreateFunction(TimeSpan timeout) => new FunctionThreads(this, timeout);

    /// <summary>Returns the number of occupied threads with a use.</summary>
    public int CountOf(ThreadUse use)
    {
        lock (Lock)
        {
            return _functions.Sum(function => function[use]);
        }
    }

    /// <summary>
    /// Changes the number of threads that a function occupies. Returns whether the pool has a replacement
    /// for every occupied thread. The caller must hold <see cref="Lock"/>.
    /// </summary>
    public bool Add(FunctionThreads function, int threads)
    {
        _functions.Add(function);
        _count += threads;
        _peak = Math.Max(_peak, _count);

        // Invocations that have already started can occupy more threads than the limit for new events.
        var needed = Math.Min(_count, 2 * ThreadsMax);
        if (needed > Reserved && !IsDisposed)
        {
            Reserve(needed);
        }

        return Reserved >= _count;
    }

    /// <summary>Wakes or starts the watchdog. Called after a stretch has begun.</summary>
    public void EnsureWatching()
    {
        if (!_hasWork)
        {
            _hasWork = true;
        }

        if (!_isWatching)
        {
            StartWatching();
        }
    }

    /// <summary>Continues all waiting work, restores the pool's size and ends the watchdog.</summary>
    public void Dispose()
    {
        lock (Lock)
        {
            IsDisposed = true;
            foreach (var function in _functions)
            {
                function.Release();
            }

            Reserve(0);
            _parker.Wake();
        }
    }

    [LoggerMessage(
        2220,
        LogLevel.Warning,
        "Events occupy {Count} threads, and the node cannot add threads to the .NET thread pool. Requests "
            + "and commits may be delayed. Remove ThreadPoolMinThreads and any maximum from the pool's "
            + "settings, set UseWindowsThreadPool to false, or lower the concurrency of blocking functions."
    )]
    private static partial void LogPoolIsFixed(ILogger logger, int count);

    private void Reserve(int threads)
    {
        if (threads != Reserved)
        {
            _isPoolFixed = !TryResizePool(threads - Reserved);
            Reserved = _isPoolFixed ? Reserved : threads;
        }
    }

    private void StartWatching()
    {
        lock (Lock)
        {
            if (_isWatching || IsDisposed)
            {
                return;
            }

            try
            {
                if (!_hasThread)
                {
                    new Thread(Watch)
                    {
                        IsBackground = true,
                        Name = "Waverless watchdog",
                    }.UnsafeStart();
                }

                _isWatching = _hasThread = true;
                _parker.Wake();
            }
            catch (OutOfMemoryException)
            {
                // The system has no thread left. The next stretch tries again.
            }
        }
    }

    private void Watch()
    {
        var isProcessBusy = IsProcessBusy;
        var hasChanged = true;
        do
        {
            for (var sample = 0; sample < SamplesPerRound; sample++)
            {
                var began = Stopwatch.GetTimestamp();
#pragma warning disable RS0030 // The watchdog samples real threads, and must not depend on the pool.
                Thread.Sleep(hasChanged ? BusyIntervalMs : IntervalMs);
#pragma warning restore RS0030
                lock (Lock)
                {
                    hasChanged = Sample(Stopwatch.GetElapsedTime(began), isProcessBusy);
                    hasChanged |= Adapt();
                }
            }

            ReportOverdueRuns();
            WarnIfPoolIsFixed();
        } while (EndRound() || WaitForWork());
    }

    /// <summary>Samples all threads. Returns whether the use of a thread has changed.</summary>
    private bool Sample(TimeSpan interval, Func<bool> isProcessBusy)
    {
        var now = Stopwatch.GetTimestamp();
        var runtimeWork = JitInfo.GetCompiledMethodCount() + GC.CollectionCount(0);
        var tolerated = runtimeWork == _runtimeWork ? FunctionThreads.LongStretch : RuntimeDelay;
        _runtimeWork = runtimeWork;
        var hasChanged = false;
        foreach (var thread in PoolThread.All)
        {
            var since = thread.Since;
            if (since == 0 || thread.Run is not { } run || run.Function.Node != this)
            {
                continue;
            }

            var age = Stopwatch.GetElapsedTime(Math.Abs(since), now);
            var isLong = age >= (thread.IsInManagedWait ? FunctionThreads.LongStretch : tolerated);
            if (since > 0 && isLong && thread.TryCount(since))
            {
                run.Function.Add(thread);
                hasChanged = true;
            }
            else if (since > 0 || thread.Since != since || thread.Use == ThreadUse.Waiting)
            {
                continue;
            }

            if (isLong)
            {
                run.Function.OnLongStretch(thread.IsInManagedWait || age > 2 * RuntimeDelay);
            }

            var before = thread.Use;
            run.Function.OnSampled(thread, run, thread.IsBlocked(now, isProcessBusy), interval);
            hasChanged |= thread.Use != before;
        }

        return hasChanged;
    }

    /// <summary>Returns whether the number of invocations of a function is growing.</summary>
    private bool Adapt()
    {
        var (computing, isGrowing) = (0, false);
        foreach (var function in _functions)
        {
            isGrowing |= function.Adapt();
            computing += function[ThreadUse.Computing] > 0 ? 1 : 0;
        }

        ComputingFunctions = computing;
        _functions.RemoveWhere(static function => function is { Count: 0, IsHolding: false });
        return isGrowing;
    }

    private void ReportOverdueRuns()
    {
        foreach (var thread in PoolThread.All)
        {
            if (
                thread is { Since: < 0, Run: { } run }
                && run.Function.Node == this
                && run.TakeOverdue() is { } overdue
            )
            {
                // A logger can block or throw.
                _ = Task.Run(overdue.ReportOverdue);
            }
        }
    }

    private void WarnIfPoolIsFixed()
    {
        if (_isPoolFixed && !_hasWarned)
        {
            ThreadPool.GetMinThreads(out var minimum, out _);
            if (_count >= minimum)
            {
                _hasWarned = true;
                LogPoolIsFixed(logger, _count);
            }
        }
    }

    /// <summary>Returns the threads that the round has not needed. Returns false if idle.</summary>
    private bool EndRound()
    {
        lock (Lock)
        {
            Pressure?.Sample();
            Reserve(Math.Min(Reserved, _peak));
            _peak = _count;
            if (_hasWork || Reserved > 0 || _functions.Count > 0)
            {
                _hasWork = false;
                return !IsDisposed;
            }

            // A stretch that begins after the barrier wakes the watchdog, and the search finds the others.
            _isWatching = false;
            Interlocked.MemoryBarrier();
            _isWatching = Array.Exists(PoolThread.All, thread => thread.Run?.Function.Node == this);
            _parker.Reset();
            return _isWatching && !IsDisposed;
        }
    }

    /// <summary>Sleeps until an event runs. Returns false if the watchdog must end.</summary>
    private bool WaitForWork()
    {
        _parker.Wait(IsDisposed ? TimeSpan.Zero : IdleTimeout);
        lock (Lock)
        {
            return _hasThread = _isWatching && !IsDisposed;
        }
    }

    /// <summary>Returns whether the process has recently used more than half of its processors.</summary>
    private bool IsProcessBusy()
    {
        var elapsed = Stopwatch.GetElapsedTime(_usage.Timestamp);
        if (elapsed > UsageInterval)
        {
            var used = Environment.CpuUsage.TotalTime;
            var isOutdated = elapsed > 4 * UsageInterval;
            var isBusy = isOutdated || used - _usage.Used > elapsed * processors / 2;
            _usage = (Stopwatch.GetTimestamp(), used, isBusy);
        }

        return _usage.IsBusy;
    }
}
