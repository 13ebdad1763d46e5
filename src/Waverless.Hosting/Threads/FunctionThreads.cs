using System.Diagnostics;
using Waverless.Concurrency;

namespace Waverless.Hosting.Threads;

/// <summary>
/// Counts the pool threads that the events of one function occupy, and limits how many of them compute.
/// </summary>
/// <remarks>
/// While the function's stretches (see <see cref="PoolThread"/>) are long, each stretch is counted from its
/// start, and waits for one of the function's processors. A thread that blocks gives its processor up, so
/// these waits cannot cause a deadlock. <see cref="EventThreads.Lock"/> protects the counts and queues.
/// </remarks>
/// <param name="node">The threads of all functions.</param>
/// <param name="timeout">Timeout of the function.</param>
internal sealed class FunctionThreads(EventThreads node, TimeSpan timeout) : IFunctionThreads
{
    /// <summary>Number of waits for a database connection at which new events are held back.</summary>
    public const int ConnectionWaitsMax = 16;

    /// <summary>Minimum duration of a long stretch.</summary>
    public static readonly TimeSpan LongStretch = TimeSpan.FromMilliseconds(0.5);

    // A long stretch raises the score, and a short one lowers it by 1. A single pause of the
    // process therefore does not slow down a quick function.
    private const int CertainScore = 8;

    // On a busy machine, a short stretch often seems long because its thread was preempted.
    private const int LongScore = 1;
    private const int ScoreThreshold = 32;
    private const int ScoreMax = 64;

    private const int InitialWindow = 16;

    private static readonly TimeSpan StarvationDelay = TimeSpan.FromSeconds(1);

    private readonly int[] _threads = new int[(int)ThreadUse.Blocked + 1];
    private readonly Queue<PoolThread> _waiting = new();
    private readonly Queue<TaskCompletionSource> _held = new();
    private int _score;
    private int _runs;
    private int _connectionWaits;
    private long _lastAdmission;

    // Number of invocations that may run. The number grows with each sample, to 200 in about 80 ms, because
    // requests would wait while the pool starts the threads for a whole burst.
    private int _window = InitialWindow;

    // Stretches that may start in addition to the processors, because they will probably block.
    private int _extra;

    // A low estimate of the time for which an invocation computes.
    private long _computedTicks;
    private bool _hasReachedThreadsMax;

    public EventThreads Node => node;

    /// <summary>Number of counted threads.</summary>
    public int Count { get; private set; }

    /// <summary>Whether events are held back.</summary>
    public bool IsHolding => _held.Count > 0;

    private bool IsLimited => _score >= ScoreThreshold || _waiting.Count > 0;

    private int FreeProcessors => node.ProcessorShare + _extra - this[ThreadUse.Computing];

    private int FreeRuns
    {
        get
        {
            // The invocations that have started must be able to end well before their timeout.
            var computed = _computedTicks;
            var runsMax =
                computed == 0
                    ? int.MaxValue
                    : node.ProcessorShare * Math.Clamp(timeout.Ticks / 4 / computed, 2, 1 << 16);
            runsMax = _hasReachedThreadsMax ? Math.Min(runsMax, node.ThreadShare) : runsMax;
            runsMax = Math.Min(runsMax, _window);
            return (int)Math.Min(runsMax - _runs, ConnectionWaitsMax - _connectionWaits);
        }
    }

    private int FreeStarts =>
        IsLimited ? Math.Min(FreeRuns, FreeProcessors - _waiting.Count) : FreeRuns;

    /// <summary>Number of counted threads with a use.</summary>
    public int this[ThreadUse use] => _threads[(int)use];

    public WatchedRun CreateRun(CancellationToken ct)
    {
        Interlocked.Increment(ref _runs);
        return new Run(this, ct);
    }

    public Task WhenAdmitted()
    {
        if (FreeStarts > 0)
        {
            return Task.CompletedTask;
        }

        var admitted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (node.Lock)
        {
            _lastAdmission = IsHolding ? _lastAdmission : Stopwatch.GetTimestamp();
            _held.Enqueue(admitted);
            node.Add(this, threads: 0);
            Release();
        }

        node.EnsureWatching();
        return admitted.Task;
    }

    public void BeginConnectionWait() => Interlocked.Increment(ref _connectionWaits);

    public void EndConnectionWait() => Interlocked.Decrement(ref _connectionWaits);

    /// <summary>Counts a thread. Returns false if the pool cannot replace the thread.</summary>
    public bool Add(PoolThread thread)
    {
        thread.Use = ThreadUse.Computing;
        _threads[(int)thread.Use]++;
        Count++;
        var isReplaced = node.Add(this, threads: 1);
        _hasReachedThreadsMax |= node.IsFull;
        return isReplaced;
    }

    /// <summary>Records a sample of a counted thread, taken an interval after the previous one.</summary>
    public void OnSampled(PoolThread thread, Run run, bool isBlocked, TimeSpan interval)
    {
        if (isBlocked)
        {
            SetUse(thread, ThreadUse.Blocked);
            return;
        }

        thread.Computed += interval;
        run.Computed += interval;
        if (thread.Use != ThreadUse.ComputingLong)
        {
            // The delay grows quickly, so that long computations do not spread over many threads.
            var delay = StarvationDelay * (1 << (2 * Math.Min(this[ThreadUse.ComputingLong], 8)));
            var isLong = thread.Computed > delay || run.IsAbandoned;
            SetUse(thread, isLong ? ThreadUse.ComputingLong : ThreadUse.Computing);
        }
    }

    /// <summary>Records a long stretch. A few lost updates of the score do not matter.</summary>
    public void OnLongStretch(bool isCertain) =>
        _score = Math.Min(ScoreMax, _score + (isCertain ? CertainScore : LongScore));

    /// <summary>Adapts the limit to the samples of all threads, and continues waiting work.</summary>
    /// <returns>Whether the number of invocations is growing.</returns>
    public bool Adapt()
    {
        var isGrowing = IsHolding && _runs >= _window;
        if (isGrowing)
        {
            _window += 2 + (_window / (_window < 256 ? 96 : 4));
        }

        _extra =
            this[ThreadUse.Computing] >= node.ProcessorShare
                ? _extra / 2
                : Math.Min((2 * _extra) + 4, 4 * this[ThreadUse.Blocked]);

        // Requests would wait in the pool's queue while many threads are created at once.
        _extra = Math.Min(_extra, node.SpareThreads);
        Release();
        return isGrowing;
    }

    /// <summary>Wakes the waiting threads and admits the held events for which there is room.</summary>
    public void Release()
    {
        var hasWoken = false;
        while ((FreeProcessors > 0 || node.IsDisposed) && _waiting.TryDequeue(out var thread))
        {
            SetUse(thread, ThreadUse.Computing);
            thread.Wake();
            hasWoken = true;
        }

        var free = node.IsDisposed ? _held.Count : FreeStarts;
        if (hasWoken && FreeRuns > 0 && Stopwatch.GetElapsedTime(_lastAdmission) > StarvationDelay)
        {
            // Long invocations that alternate between computing and awaiting never leave a processor free.
            free = Math.Max(free, 1);
        }

        for (; free > 0 && _held.TryDequeue(out var held); free--)
        {
            _lastAdmission = Stopwatch.GetTimestamp();
            held.SetResult();
        }
    }

    /// <summary>Records the end of a stretch with its last <see cref="PoolThread.Since"/>.</summary>
    public void OnStretchEnded(PoolThread thread, Run run, long since)
    {
        // A short clean-up would offset the long stretch of each run.
        if (_score is > 0 and var score && !run.IsCleaningUp)
        {
            var isLong = Stopwatch.GetElapsedTime(Math.Abs(since)) >= LongStretch;
            _score = isLong ? Math.Min(ScoreMax, score + LongScore) : score - 1;
        }

        if (since < 0)
        {
            lock (node.Lock)
            {
                _threads[(int)thread.Use]--;
                Count--;
                node.Add(this, threads: -1);
                Release();
            }
        }
    }

    private void BeginStretch(PoolThread thread, Run run, bool mayWait)
    {
        var waits = false;
        if (!IsLimited)
        {
            thread.Begin(run);
        }
        else
        {
            lock (node.Lock)
            {
                thread.Begin(run);
                _ = thread.TryCount(thread.Since);
                waits = Add(thread) && mayWait && FreeProcessors < 0;
                if (waits)
                {
                    SetUse(thread, ThreadUse.Waiting);
                    thread.PrepareToPark();
                    _waiting.Enqueue(thread);
                }
            }
        }

        node.EnsureWatching();
        if (waits)
        {
            thread.Park();
        }
    }

    private void SetUse(PoolThread thread, ThreadUse use)
    {
        _threads[(int)thread.Use]--;
        _threads[(int)use]++;
        thread.Use = use;
    }

    private void OnRunEnded(Run run)
    {
        // The estimate rises slowly, because the first invocations also compile the function.
        _computedTicks = Math.Min(
            run.Computed.Ticks,
            (2 * _computedTicks) + TimeSpan.TicksPerMillisecond
        );
        if (Interlocked.Decrement(ref _runs) == 0)
        {
            _hasReachedThreadsMax = false;
            _window = IsLimited ? InitialWindow : _window;
        }
    }

    /// <summary>An invocation of the function.</summary>
    internal sealed class Run(FunctionThreads function, CancellationToken ct) : WatchedRun
    {
        private volatile bool _hasEnded;

        public FunctionThreads Function => function;

        public bool IsAbandoned { get; private set; }

        public bool IsCleaningUp { get; private set; }

        /// <summary>Time for which the invocation was seen computing.</summary>
        public TimeSpan Computed { get; set; }

        public override void Abandon() => _hasEnded = IsAbandoned = true;

        public override void End()
        {
            _hasEnded = true;
            function.OnRunEnded(this);
            Exit();
        }

        public override void BeginCleanup()
        {
            if ((PoolThread.Current ?? PoolThread.Register()) is { Run: null } thread)
            {
                IsCleaningUp = true;
                function.BeginStretch(thread, this, mayWait: false);
            }
        }

        protected override void Enter()
        {
            if (!_hasEnded && (PoolThread.Current ?? PoolThread.Register()) is { Run: null } thread)
            {
                // The node runs the callbacks of the token, and must not wait for a processor.
                function.BeginStretch(thread, this, mayWait: !ct.IsCancellationRequested);
            }
        }

        protected override void Exit()
        {
            if (PoolThread.Current is { } thread && thread.Run == this)
            {
                thread.End();
            }
        }

        protected override void ExitAny() => PoolThread.Current?.End();
    }
}
