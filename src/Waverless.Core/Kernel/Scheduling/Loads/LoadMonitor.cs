using Waverless.Concurrency;
using Waverless.Scheduling.Characters;
using Waverless.Scheduling.Warming;

namespace Waverless.Scheduling.Loads;

/// <summary>
/// Periodically updates the function statistics, keeps apps warm, and reports the load. On a single
/// node, this work is paused while no function runs and no app is warm or can be warmed.
/// On a cluster node, it is never paused.
/// </summary>
internal sealed class LoadMonitor : IDisposable
{
    private readonly FunctionStatisticsTable _statistics;
    private readonly WarmKeeper _keeper;
    private readonly LoadGauge _gauge;
    private readonly TaskScheduler _scheduler;
    private readonly BackgroundHealth _health;
    private readonly ITimer _timer;
    private volatile bool _isPaused = true;
    private volatile bool _isDisposed;
    private int _isSampling;

    public LoadMonitor(
        FunctionStatisticsTable characters,
        WarmKeeper keeper,
        LoadGauge gauge,
        TimeProvider time,
        TaskScheduler scheduler,
        BackgroundHealth health
    )
    {
        (_statistics, _keeper, _gauge, _scheduler) = (characters, keeper, gauge, scheduler);
        _health = health;
        _timer = time.CreateTimer(
            static state => ((LoadMonitor)state!).Tick(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
    }

    /// <summary>Whether the periodic work is paused until a function runs.</summary>
    public bool IsPaused => _isPaused;

    /// <summary>Reports a load to the cluster. Null for a single node.</summary>
    public Action<NodeLoad>? Report { get; set; }

    /// <summary>
    /// Resumes the monitor's periodic updates if they are paused. Called when a function runs. If the
    /// updates are not paused, the call only reads a field.
    /// </summary>
    public void Wake()
    {
        if (_isPaused && !_isDisposed)
        {
            _isPaused = false;
            Arm();
        }
    }

    public void Dispose()
    {
        _isDisposed = true;
        _timer.Dispose();
    }

    private void Arm() =>
        _timer.Change(
            TimeSpan.FromMilliseconds(LoadLimits.SampleIntervalMs),
            Timeout.InfiniteTimeSpan
        );

    private void Tick() =>
        _health.Observe(
            Task.Factory.StartNew(
                static state => ((LoadMonitor)state!).Sample(),
                this,
                CancellationToken.None,
                TaskCreationOptions.DenyChildAttach,
                _scheduler
            ),
            "the node's load"
        );

    private void Sample()
    {
        if (_isDisposed || Interlocked.Exchange(ref _isSampling, 1) != 0)
        {
            return;
        }

        try
        {
            _statistics.Fold();
            _keeper.Update();
            var load = _gauge.Sample();
            Report?.Invoke(load);
            _isPaused = Report is null && !_keeper.HasWork && load is { Active: 0, Queued: 0 };
            if (_keeper.HasWork)
            {
                // Work that arrived during the previous statement found the monitor still running.
                _isPaused = false;
            }
        }
        finally
        {
            // Restart the timer even if the update has failed.
            Volatile.Write(ref _isSampling, 0);
            if (!_isPaused && !_isDisposed)
            {
                Arm();
            }
        }
    }
}
