using System.Collections.Concurrent;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Diagnostics;
using Waverless.Kv;

namespace Waverless.Timers;

/// <summary>
/// Fires timers. Each timer has an alarm, which is a key that expires when the timer is due.
/// </summary>
/// <remarks>
/// One commit stores the events, next occurrences and new alarms. The commit succeeds only if the
/// timers are unchanged. Each occurrence therefore creates exactly one event, even after a crash or a
/// retry.
/// </remarks>
internal sealed class TimerFirings(
    DeadlineParts parts,
    BusyTimers busy,
    UnreadableTimers unreadable
)
{
    private const int AttemptsMax = 3;

    private readonly ConcurrentDictionary<PartitionId, bool> _misspelled = new();

    /// <summary>
    /// Fires the timers whose alarm keys have expired. Returns false if some timers must be retried
    /// later.
    /// </summary>
    /// <exception cref="StorageException">The store is closed or has failed.</exception>
    public async ValueTask<bool> FireAsync(PartitionId partition, IReadOnlyList<ExpiringKey> alarms)
    {
        var fired = 0;
        while (fired < alarms.Count && parts.Backlog.HasRoomForDeadlines(partition.App))
        {
            var count = await FireSomeAsync(partition, alarms, fired);
            if (count == 0)
            {
                break;
            }

            fired += count;
        }

        return fired == alarms.Count;
    }

    /// <summary>
    /// Fires as many timers as fit into one commit. Returns the number of items of
    /// <paramref name="alarms"/> that were processed, or 0 if the commit was rejected.
    /// </summary>
    private async ValueTask<int> FireSomeAsync(
        PartitionId partition,
        IReadOnlyList<ExpiringKey> alarms,
        int first
    )
    {
        for (var attempt = 0; attempt < AttemptsMax; attempt++)
        {
            var resumes = parts.Rules.ResumeCount;
            var firing = new FiringCommit(parts, partition);
            var end = first;
            while (end < alarms.Count && !firing.IsFull)
            {
                await AddAsync(firing, partition, alarms[end++]);
            }

            Failpoints.Hit(Failpoint.TimersRead);
            firing.Commit.Stamp(default, alarms.Max(alarm => alarm.DeadlineMs), 0);
            firing.PrepareFunction();
            CommitResult result;
            try
            {
                result = await parts.Commits.CommitAsync(
                    partition.App,
                    partition,
                    firing.Commit,
                    default,
                    CancellationToken.None
                );
            }
            finally
            {
                // A commit that throws can have suspended the timers.
                busy.Review(firing.Busy);
                foreach (var (key, reason) in firing.Unreadable)
                {
                    unreadable.Add(partition, key, reason);
                }
            }

            Failpoints.Hit(Failpoint.TimersFired);
            if (firing.HasPaused && resumes != parts.Rules.ResumeCount)
            {
                // The pause may have ended before the timer was suspended.
                parts.ResumeTimers(partition.App);
            }

            if (result.IsCommitted)
            {
                firing.Missed?.ForEach(ReportMissed);
            }

            if (result.Status != CommitStatus.ConditionFailed)
            {
                if (!result.IsCommitted && result.Code != FailureCode.Repartitioned)
                {
                    Log.FiringRefused(parts.Logger, partition, result.Reason);
                }

                return result.IsCommitted ? end - first : 0;
            }
        }

        return 0;
    }

    private void ReportMissed((string Name, FunctionAddress Function, int Count) timer)
    {
        parts.Metrics.Missed(timer.Function, timer.Count);
        Log.Missed(parts.Logger, timer.Name, timer.Function, timer.Count);
    }

    private async ValueTask<bool> IsBusyAsync(
        FiringCommit firing,
        PartitionId partition,
        byte[] key,
        TimerRecord timer
    )
    {
        try
        {
            var finding = busy.FindAsync(partition, key, timer).AsTask();
            if (!finding.IsCompleted && await Task.WhenAny(finding, firing.ChecksEnded) != finding)
            {
                finding.OnFailure(static _ => { });
                return true;
            }

            return await finding is not null;
        }
        catch (StorageException)
        {
            // An unavailable partition must not delay other timers. The review reports the failure.
            return true;
        }
    }

    private async ValueTask AddAsync(FiringCommit firing, PartitionId partition, ExpiringKey alarm)
    {
        var key = TimerKeys.TimerOfAlarm(alarm.Key.Span);
        if (await new RecordReader(parts.Engine, partition).ReadEntryAsync(key) is not { } read)
        {
            firing.Discard(key, null, alarm);
            return;
        }

        var timer = TimerRecord.Decode(read.Value.Span);
        if (timer is null)
        {
            firing.Suspend(key, read.Number, alarm);
            firing.Unreadable.Add((key, UnreadableTimers.UnknownRecord));
        }
        else if (timer.NextMs != alarm.DeadlineMs)
        {
            // The timer's due time has changed since this alarm key was written. The current alarm can
            // be from the same commit, and must stay.
            firing.Discard(key, read.Number, alarm with { Number = 0 });
        }
        else if (await IsBusyAsync(firing, partition, key, timer))
        {
            firing.Suspend(key, read.Number, alarm);
            firing.Busy.Add((partition, new KvKey(key)));
        }
        else
        {
            firing.Fire(key, read.Number, timer, alarm);
            if (
                timer.PartitionKey is { } own
                && parts.Catalog.Current.Apps.TryGetValue(partition.App, out var app)
                && PartitionKeySource.Respell(own, app.Manifest.KeyType) != own
                && _misspelled.TryAdd(partition, true)
            )
            {
                Log.TimerMisspelled(
                    parts.Logger,
                    partition,
                    TimerKeys.NameOf(key),
                    PartitionKeyText.Display(own)
                );
            }
        }
    }
}
