using System.Buffers;
using System.Globalization;
using Waverless.Concurrency;
using Waverless.Kv;

namespace Waverless.Timers;

/// <summary>
/// Detects that the clock was set back, or that it was ahead before the node started. In both cases,
/// corrects the times that are stored in the node's partitions.
/// </summary>
internal sealed class ClockGuard : IDisposable
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Minimum time in milliseconds by which the clock must be set back before stored times are
    /// corrected. Smaller steps are normal when the clock is synchronized.
    /// </summary>
    private const long StepMinMs = 1_000;

    private readonly DeadlineParts _parts;
    private readonly ITimer _timer;
    private long _seenMs;
    private long _waitUntilMs;

    public ClockGuard(DeadlineParts parts)
    {
        _parts = parts;
        _timer = parts.Time.CreateTimer(
            static state => ((ClockGuard)state!).Check(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
    }

    /// <summary>
    /// Warning that timers are waiting because the clock was set back. Null if no timer is waiting.
    /// </summary>
    public string? Problem
    {
        get
        {
            var untilMs = Volatile.Read(ref _waitUntilMs);
            if (untilMs <= _parts.NowMs)
            {
                return null;
            }

            var until = DateTimeOffset.FromUnixTimeMilliseconds(untilMs);
            if (_parts.Times is null)
            {
                return string.Create(
                    CultureInfo.InvariantCulture,
                    $"The clock was set back from {until:yyyy-MM-dd HH:mm:ss} UTC. Timers, retries and "
                        + $"delayed messages run late, because times in a custom engine are not corrected."
                );
            }

            return string.Create(
                CultureInfo.InvariantCulture,
                $"The clock was set back. Cron timers wait until {until:yyyy-MM-dd HH:mm:ss} UTC, "
                    + $"because they have already fired for earlier times."
            );
        }
    }

    /// <summary>
    /// Records which partitions were written while the clock was ahead. Must be called before any
    /// commit, because the check uses the timestamp of each partition's latest commit.
    /// </summary>
    /// <exception cref="StorageException">The store has failed.</exception>
    public async Task OpenAsync(CancellationToken ct)
    {
        if (_parts.Times is null)
        {
            return;
        }

        foreach (var partition in _parts.Local.Partitions)
        {
            if (_parts.Times.NewestMs(partition) - _parts.NowMs > StoreClock.SkewMaxMs)
            {
                await RecordSkewAsync(partition, clockMs: 0, ct);
            }
        }
    }

    /// <summary>
    /// Starts monitoring the clock. If a partition was written while the clock was ahead, also starts
    /// correcting the partition's stored times.
    /// </summary>
    public void Start()
    {
        _seenMs = _parts.NowMs;
        foreach (var partition in _parts.Local.Partitions)
        {
            _parts.Tasks.Start(() => CorrectAsync(partition));
        }

        _timer.Change(CheckInterval, CheckInterval);
    }

    public void Dispose() => _timer.Dispose();

    private void Check()
    {
        var nowMs = _parts.NowMs;
        var beforeMs = Interlocked.Exchange(ref _seenMs, nowMs);
        if (nowMs >= beforeMs - StepMinMs || _parts.Tasks.IsStopping)
        {
            return;
        }

        if (_parts.Times is null)
        {
            Volatile.Write(ref _waitUntilMs, Math.Max(_waitUntilMs, beforeMs));
        }
        else
        {
            Log.ClockSetBack(_parts.Logger, ToSeconds(beforeMs - nowMs));
            foreach (var partition in _parts.Local.Partitions)
            {
                _parts.Tasks.Start(async () =>
                {
                    await RecordSkewAsync(partition, beforeMs, CancellationToken.None);
                    await CorrectAsync(partition);
                });
            }
        }
    }

    /// <summary>Rounds to whole seconds for the log.</summary>
    private static TimeSpan ToSeconds(long ms) => TimeSpan.FromSeconds((ms + 500) / 1_000);

    /// <summary>
    /// Stores a <see cref="ClockSkewRecord"/> in a partition that was written while the clock was ahead.
    /// Does nothing if the partition has no commit with a future timestamp.
    /// </summary>
    /// <param name="partition">The partition.</param>
    /// <param name="clockMs">
    /// Clock time before the clock was set back, in Unix milliseconds. 0 if unknown.
    /// </param>
    /// <param name="ct">Cancels the commit.</param>
    private async Task RecordSkewAsync(PartitionId partition, long clockMs, CancellationToken ct)
    {
        var nowMs = _parts.NowMs;
        if (_parts.Times!.FindFutureTimes(partition, nowMs) is not { } ahead)
        {
            return;
        }

        var lastMs = Math.Max(ahead.LastMs, clockMs);
        if (clockMs == 0)
        {
            Log.ClockWasAhead(_parts.Logger, partition, ToSeconds(lastMs - nowMs));
        }

        var commit = new Commit();
        commit.Put(
            ClockSkewRecord.Key,
            new ClockSkewRecord(ahead.FirstMs, lastMs, nowMs).Encode(),
            KeyArea.System
        );
        commit.Stamp(default, nowMs, 0);
        var result = await _parts.Local.CommitAsync(partition, commit, ct);
        if (!result.IsCommitted)
        {
            Log.ClockNoteRefused(_parts.Logger, partition, result.Reason);
        }
    }

    private Task<bool> CorrectAsync(PartitionId partition) =>
        new BackgroundLoop(_parts.Tasks, RetryDelay, TimerWork.ClockCorrection, partition).RunAsync(
            async () =>
                await TryCorrectAsync(partition)
                    ? Round.Done
                    : Round.Failed("The store rejected a read or a commit")
        );

    private async Task<bool> TryCorrectAsync(PartitionId partition)
    {
        try
        {
            var into = new ArrayBufferWriter<byte>();
            var read = await _parts.Local.GetAsync(
                partition,
                new KvKey(ClockSkewRecord.Key),
                ReadOptions.System,
                into,
                CancellationToken.None
            );
            if (!read.Found || !_parts.IsLocal(partition))
            {
                return true;
            }

            if (ClockSkewRecord.Decode(into.WrittenSpan) is { } note)
            {
                var correction = new ClockCorrection(_parts, partition, note);
                if (!await correction.RunAsync())
                {
                    return false;
                }

                Volatile.Write(ref _waitUntilMs, Math.Max(_waitUntilMs, correction.WaitUntilMs));
            }

            var commit = new Commit();
            commit.DeleteIfRevision(ClockSkewRecord.Key, read.Number, KeyArea.System);
            return await _parts.Records.CommitAsync(partition, commit);
        }
        catch (StorageException failure)
        {
            if (!_parts.Tasks.IsStopping)
            {
                Log.SweepFailed(_parts.Logger, failure, partition);
            }

            return false;
        }
    }
}
