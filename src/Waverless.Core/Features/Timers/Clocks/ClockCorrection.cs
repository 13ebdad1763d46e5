using Waverless.Apps;
using Waverless.Debouncing;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Timers;

/// <summary>
/// Corrects the due times of a partition's timers and delayed messages after the node's clock was
/// ahead of the real time. An interrupted correction can safely be repeated.
/// </summary>
internal sealed class ClockCorrection(
    DeadlineParts parts,
    PartitionId partition,
    ClockSkewRecord note
)
{
    private const int PerCommit = 256;

    /// <summary>
    /// Delayed messages that are due within this many milliseconds are not corrected, because they
    /// may run while the correction is in progress.
    /// </summary>
    private const long DueSoonMs = 1_000;

    /// <summary>
    /// Time at which the last paused timer resumes, in Unix milliseconds. 0 if no timer is paused.
    /// Timers are paused so that they do not repeat occurrences that fired while the clock was ahead.
    /// </summary>
    public long WaitUntilMs { get; private set; }

    /// <summary>
    /// Corrects the whole partition. Returns false if a commit was rejected and the correction must
    /// be repeated.
    /// </summary>
    /// <exception cref="StorageException">The store is closed or has failed.</exception>
    public async Task<bool> RunAsync() => await MoveTimersAsync() && await MoveMessagesAsync();

    /// <summary>
    /// Returns the timer with its corrected next occurrence, or null if the timer needs no
    /// correction.
    /// </summary>
    public TimerRecord? Correct(TimerRecord timer)
    {
        if (timer.OnlyMs is not null || timer.NextMs <= note.NowMs)
        {
            return null;
        }

        if (timer.IsUnscheduled)
        {
            return timer with { NextMs = note.NowMs };
        }

        if (timer.When.Interval is { } interval)
        {
            return CorrectInterval(timer, (long)interval.TotalMilliseconds);
        }

        if (
            !TimerSchedule.TryCreate(timer.When, out var schedule, out _)
            || schedule.After(note.NowMs) is not { } next
            || next >= timer.NextMs
        )
        {
            return null;
        }

        var firstMs = FirstFired(timer, schedule, next);
        if (firstMs <= next)
        {
            var resumesMs = timer.NextMs == TimerRecord.NeverMs ? 0 : timer.NextMs;
            WaitUntilMs = Math.Max(WaitUntilMs, resumesMs);
            return null;
        }

        return timer with
        {
            NextMs = next,
            FiredAhead = new FiredAhead(firstMs, timer.NextMs),
        };
    }

    /// <summary>
    /// Returns the corrected state of an interval timer, or null if no correction is needed.
    /// </summary>
    /// <remarks>
    /// The timer has already fired for some future times while the clock was ahead. It must not fire
    /// for the same times again. If the corrected schedule would contain those times, this method
    /// shifts the schedule by 1 ms.
    /// </remarks>
    private TimerRecord? CorrectInterval(TimerRecord timer, long intervalMs)
    {
        var startMs = timer.When.StartsAt?.ToUnixTimeMilliseconds();
        var (earliestMs, latestMs) =
            startMs > note.NowMs
                ? (startMs.Value, startMs.Value)
                : (note.NowMs + 1, note.NowMs + intervalMs);
        if (timer.NextMs <= latestMs)
        {
            return null;
        }

        var next = Math.Clamp(timer.NextMs - note.AheadMs, earliestMs, latestMs);
        var scheduledMs = timer.NextMs == TimerRecord.NeverMs ? startMs : timer.NextMs;
        next += (scheduledMs - next) % intervalMs == 0 ? 1 : 0;
        var hasEnded = next > timer.When.EndsAt?.ToUnixTimeMilliseconds();
        return hasEnded ? null : timer with { NextMs = next };
    }

    /// <summary>
    /// Returns the first occurrence that fired while the clock was ahead. Occurrences before
    /// <paramref name="next"/> are ignored.
    /// </summary>
    private long FirstFired(TimerRecord timer, TimerSchedule schedule, long next)
    {
        if (next > note.FirstMs)
        {
            return next;
        }

        // The clock jumped past some occurrences. Use the timer's misfire policy to find out which of
        // them fired.
        var policy = timer.When.Misfire;
        var lastMax = DueOccurrences.KeptMax(timer.When);
        var first = schedule.Due(next, note.FirstMs, lastMax).Last[0];
        var isSkipped =
            policy == MisfirePolicy.Skip
            && note.FirstMs - first > TimerLimits.SkipThreshold.TotalMilliseconds;
        return isSkipped ? schedule.After(note.FirstMs) ?? timer.NextMs : first;
    }

    private async Task<bool> MoveTimersAsync()
    {
        var commit = new Commit();
        await foreach (var entry in TimerScan.ReadAsync(parts.Engine, partition, "timer/"))
        {
            if (
                TimerRecord.Decode(entry.Value.Span) is not { } timer
                || Correct(timer) is not { } corrected
            )
            {
                continue;
            }

            var key = entry.Key.Utf8.ToArray();
            commit.RequireRevision(key, entry.Number, KeyArea.System);
            TimerChange.Move(commit, key, corrected);
            if (commit.OperationCount >= PerCommit)
            {
                if (!await parts.Records.CommitAsync(partition, commit))
                {
                    return false;
                }

                commit = new Commit();
            }
        }

        return commit.OperationCount == 0 || await parts.Records.CommitAsync(partition, commit);
    }

    private async Task<bool> MoveMessagesAsync()
    {
        var functions = await parts.Engine.ReadEventFunctionsAsync(
            partition,
            EventState.Delayed,
            CancellationToken.None
        );
        foreach (var function in functions)
        {
            var query = new EventQuery(function, EventState.Delayed);
            var after = new EventPosition(note.NowMs, byte.MaxValue, ulong.MaxValue, int.MaxValue);
            while (true)
            {
                var page = await parts.Engine.ReadEventsAsync(
                    partition,
                    query,
                    after,
                    PerCommit,
                    CancellationToken.None
                );
                var commit = new Commit();
                foreach (var item in page)
                {
                    Move(commit, function, item);
                }

                if (
                    commit.OperationCount > 0
                    && !await parts.Records.CommitAsync(partition, commit)
                )
                {
                    return false;
                }

                if (query.IsLast(page, PerCommit))
                {
                    break;
                }

                after = page[^1].Position;
            }
        }

        return true;
    }

    private void Move(Commit commit, string function, in StoredEvent item)
    {
        var position = item.Position;
        if (
            EventRecord.Decode(item.Record.Span) is not { } record
            || record.CreatedMs <= note.NowMs
            || position.DueMs is HeldEvent.ArrivalMs or HeldEvent.ReplacementMs
            || position.DueMs <= parts.NowMs + DueSoonMs
            || parts.Events.Lane(partition, function).HasTaken(position)
        )
        {
            return;
        }

        var name = System.Text.Encoding.UTF8.GetBytes(function);
        commit.RequireEvent(name, EventState.Delayed, position);
        commit.Complete(name, EventState.Delayed, position);
        commit.AddEvent(
            EventCondition.Always,
            default,
            target: null,
            name,
            EventState.Delayed,
            position.DueMs - note.AheadMs,
            position.Priority,
            record with
            {
                CreatedMs = Math.Min(note.NowMs, record.CreatedMs - note.AheadMs),
                Source =
                    record.Source ?? new EventId(partition, position.Revision, position.Ordinal),
            }
        );
        if (HeldEvent.IsHeld(EventState.Delayed, position))
        {
            new DebounceStore(parts.Engine, partition, function).MoveSlot(
                commit,
                record,
                position.DueMs - note.AheadMs
            );
        }
    }
}
