using Waverless.Kv;

namespace Waverless.Timers;

/// <summary>
/// Wakes up at the earliest deadline of a partition and processes all deadlines that have passed.
/// Such a pass is called a sweep. Only one sweep runs at a time.
/// </summary>
internal sealed class PartitionDeadlines : IDisposable
{
    /// <summary>
    /// Number of deadlines that a sweep reads in its first page. The page is small because most
    /// sweeps need only one due deadline and the next one.
    /// </summary>
    private const int FirstPageSize = 8;

    private const long RevisitDelayMinMs = 10 * TimeSpan.MillisecondsPerMinute;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly PartitionId _id;
    private readonly DeadlineDriver _driver;
    private readonly ITimer _timer;
    private bool _isSweeping;
    private bool _disposed;

    // The earliest known deadline. A sweep resets this field when it starts. Until the sweep ends,
    // the field tracks only newly committed deadlines.
    private long _dueMs = long.MaxValue;

    // The deadline for which the timer is set.
    private long _armedMs = long.MaxValue;

    // The next sweep starts reading deadlines at _fromMs, or at _committedMs if that is earlier.
    // _committedMs is the earliest deadline committed since the last sweep began.
    private long _fromMs;
    private long _committedMs = long.MaxValue;

    // The earliest deadline that the store has skipped, and the time at which a sweep reads it again.
    private long _skippedMs = long.MaxValue;
    private long _revisitMs = long.MaxValue;

    public PartitionDeadlines(PartitionId id, DeadlineDriver driver)
    {
        _id = id;
        _driver = driver;
        _timer = driver.Parts.AlarmTime.CreateTimer(
            static state => ((PartitionDeadlines)state!).Wake(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
    }

    /// <summary>The earliest deadline. 0 during a sweep, which has yet to find that deadline.</summary>
    public long NextDueMs => Volatile.Read(ref _isSweeping) ? 0 : Volatile.Read(ref _dueMs);

    private bool IsRunning => _driver.IsRunningIn(_id);

    /// <summary>
    /// Called when a deadline has been committed. Must not block, because the store waits for this
    /// call.
    /// </summary>
    public void OnCommitted(long deadlineMs)
    {
        bool sweep;
        lock (_lock)
        {
            _committedMs = Math.Min(_committedMs, deadlineMs);
            _dueMs = Math.Min(_dueMs, deadlineMs);
            sweep = !_isSweeping && TryBeginSweep();
        }

        if (sweep)
        {
            StartSweep();
        }
    }

    /// <summary>Plans another read of a passed deadline whose record the store still needs.</summary>
    public void OnSkipped(long deadlineMs)
    {
        var retentionMs = (long)_driver.Parts.KeyRetention.TotalMilliseconds;
        lock (_lock)
        {
            _skippedMs = Math.Min(_skippedMs, deadlineMs);
            _revisitMs = Math.Min(
                _revisitMs,
                _driver.Parts.NowMs + Math.Max(RevisitDelayMinMs, retentionMs)
            );
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _disposed = true;
        }

        _timer.Dispose();
        Report(failure: null);
    }

    private void Wake()
    {
        bool sweep;
        lock (_lock)
        {
            _armedMs = long.MaxValue;
            sweep = !_isSweeping && TryBeginSweep();
        }

        if (sweep)
        {
            StartSweep();
        }
    }

    /// <summary>
    /// Marks a due sweep as started and returns true. If no sweep is due, sets the timer and returns
    /// false.
    /// </summary>
    /// <remarks>
    /// The timer's delay is capped, so that clock changes are detected and deadlines far in the future
    /// do not exceed the timer's range.
    /// </remarks>
    private bool TryBeginSweep()
    {
        if (_disposed || !IsRunning || _dueMs == long.MaxValue)
        {
            return false;
        }

        var nowMs = _driver.Parts.NowMs;
        if (_dueMs <= nowMs)
        {
            return _isSweeping = true;
        }

        if (_dueMs < _armedMs)
        {
            _armedMs = _dueMs;
            _timer.Change(DelayUntil(_dueMs), Timeout.InfiniteTimeSpan);
        }

        return false;
    }

    /// <summary>
    /// Returns the time to wait for a deadline. The time is rounded up to whole milliseconds, so that
    /// the timer does not fire before the deadline.
    /// </summary>
    private TimeSpan DelayUntil(long dueMs)
    {
        var nowMs = (_driver.Parts.Time.GetUtcNow() - DateTimeOffset.UnixEpoch).TotalMilliseconds;
        var waitMs = Math.Min(dueMs - nowMs, TimerLimits.MaxWaitDuration.TotalMilliseconds);
        return TimeSpan.FromMilliseconds(Math.Max(1, Math.Ceiling(waitMs)));
    }

    private void StartSweep() => _driver.Parts.Tasks.Start(SweepAsync);

    private async Task SweepAsync()
    {
        var more = true;
        while (more)
        {
            long fromMs;
            lock (_lock)
            {
                if (_revisitMs <= _driver.Parts.NowMs)
                {
                    _fromMs = Math.Min(_fromMs, _skippedMs);
                    _skippedMs = _revisitMs = long.MaxValue;
                }

                _fromMs = fromMs = Math.Min(_fromMs, _committedMs);
                _committedMs = _dueMs = long.MaxValue;
            }

            var next = await SweepOnceAsync(fromMs);
            lock (_lock)
            {
                _dueMs = Math.Min(_dueMs, Math.Min(next, _revisitMs));
                _isSweeping = false;
                more = TryBeginSweep();
            }

            if (more)
            {
                await Task.Yield();
            }
        }
    }

    /// <summary>
    /// Processes all deadlines that have passed. Returns the time of the next sweep.
    /// </summary>
    private async ValueTask<long> SweepOnceAsync(long fromMs)
    {
        try
        {
            var limit = FirstPageSize;
            while (IsRunning && !Volatile.Read(ref _disposed))
            {
                var nowMs = _driver.Parts.NowMs;
                var page = await _driver.Parts.Engine.ReadExpiringAsync(
                    _id,
                    fromMs,
                    long.MaxValue,
                    limit,
                    CancellationToken.None
                );
                var due = page.TakeWhile(key => key.DeadlineMs <= nowMs).ToList();
                if (due.Count > 0 && !await _driver.ProcessDueAsync(_id, due))
                {
                    Report("The store rejected a commit");
                    return nowMs + (long)TimerLimits.RejectedDelay.TotalMilliseconds;
                }

                Report(failure: null);

                if (_driver.Parts.NowMs < nowMs)
                {
                    // The clock was set back during the sweep, so the store may have skipped due
                    // deadlines. Sweep again when the clock reaches nowMs.
                    return nowMs;
                }

                if (due.Count < page.Count)
                {
                    SetFrom(nowMs + 1);
                    return page[due.Count].DeadlineMs;
                }

                if (page.Count < limit)
                {
                    SetFrom(nowMs + 1);
                    return long.MaxValue;
                }

                fromMs = due[^1].DeadlineMs;
                limit = TimerLimits.PageMax;
                await _driver.Parts.Tasks.DelayAsync(TimerLimits.BurstDelay);
            }

            return long.MaxValue;
        }
        catch (Exception failure)
        {
            if (IsRunning && !_disposed)
            {
                Log.SweepFailed(_driver.Parts.Logger, failure, _id);
                Report(failure.Message);
            }

            return _driver.Parts.NowMs + (long)RetryDelay.TotalMilliseconds;
        }
    }

    private void Report(string? failure) =>
        _driver.Parts.Tasks.Health.Report(
            TimerWork.Deadlines,
            _id,
            Volatile.Read(ref _disposed) ? null : failure
        );

    private void SetFrom(long fromMs)
    {
        lock (_lock)
        {
            _fromMs = fromMs;
        }
    }
}
