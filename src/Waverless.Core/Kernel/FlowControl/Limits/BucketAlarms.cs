namespace Waverless.Flow;

/// <summary>One due time for each bucket, on one timer. The caller holds the limiter's lock.</summary>
/// <param name="parts">Dependencies.</param>
/// <param name="onDue">Called under the lock for each bucket that is due.</param>
internal sealed class BucketAlarms(LimitParts parts, Action<LimitBucket> onDue)
{
    private readonly SortedSet<Alarm> _alarms = new(
        Comparer<Alarm>.Create(static (a, b) => (a.At, a.Number).CompareTo((b.At, b.Number)))
    );
    private readonly Dictionary<LimitBucket, Alarm> _byBucket = [];
    private ITimer? _timer;
    private long _armedFor = long.MaxValue;
    private long _number;
    private bool _isStopped;

    /// <summary>Sets the due time of a bucket, unless the bucket is due earlier.</summary>
    public void Set(LimitBucket bucket, long at)
    {
        if (_byBucket.TryGetValue(bucket, out var known) && known.At <= at)
        {
            return;
        }

        Clear(bucket);
        _alarms.Add(_byBucket[bucket] = new(at, ++_number, bucket));
        Arm(at);
    }

    public void Clear(LimitBucket bucket)
    {
        if (_byBucket.Remove(bucket, out var alarm))
        {
            _alarms.Remove(alarm);
        }
    }

    public void Stop()
    {
        _isStopped = true;
        _timer?.Dispose();
    }

    private void Arm(long at)
    {
        if (at >= _armedFor || _isStopped)
        {
            return;
        }

        _armedFor = at;
        var never = Timeout.InfiniteTimeSpan;
        if (_timer is null)
        {
            using var detached = ExecutionContext.SuppressFlow();
            _timer = parts.AlarmTime.CreateTimer(_ => Fire(), null, never, never);
        }

        // The timers of .NET round down to milliseconds, so a shorter delay would spin.
        var delayMin = parts.IsClockFrozen ? 1 : TimeSpan.TicksPerMillisecond;
        var delay = Math.Clamp(at - parts.Now, delayMin, TimeSpan.TicksPerDay);
        _timer.Change(TimeSpan.FromTicks(delay), never);
    }

    private void Fire()
    {
        lock (parts.Gate)
        {
            var now = parts.Now;
            _armedFor = long.MaxValue;
            while (!_isStopped && _alarms.Min is { } next)
            {
                if (next.At > now)
                {
                    Arm(next.At);
                    break;
                }

                Clear(next.Bucket);
                onDue(next.Bucket);
            }
        }
    }

    private sealed record Alarm(long At, long Number, LimitBucket Bucket);
}
