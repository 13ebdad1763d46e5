using System.Diagnostics.CodeAnalysis;
using Cronos;
using Waverless.Apps;

namespace Waverless.Timers;

/// <summary>Computes the occurrences of a timer in Unix milliseconds. Immutable.</summary>
internal sealed class TimerSchedule
{
    /// <summary>
    /// Look-back periods in milliseconds for finding a timer's latest occurrences. The search tries
    /// each period in turn until it finds enough occurrences.
    /// </summary>
    private static readonly long[] LookBackSpans =
    [
        60_000,
        3_600_000,
        86_400_000,
        32 * 86_400_000L,
        1_024 * 86_400_000L,
        32_768 * 86_400_000L,
    ];

    private readonly long _intervalMs;
    private readonly CronExpression? _cron;
    private readonly TimeZoneInfo _zone;

    private TimerSchedule(long intervalMs, CronExpression? cron, TimeZoneInfo zone)
    {
        _intervalMs = intervalMs;
        _cron = cron;
        _zone = zone;
    }

    /// <summary>
    /// Creates a schedule. Returns false if the cron expression is invalid or the time zone is not
    /// available on this machine.
    /// </summary>
    public static bool TryCreate(
        FunctionTimer timer,
        [NotNullWhen(true)] out TimerSchedule? schedule,
        [NotNullWhen(false)] out string? reason
    )
    {
        schedule = null;
        reason = null;
        CronExpression? cron = null;
        var zone = TimeZoneInfo.Utc;
        if (
            timer is { Cron: { } expression, IsNever: false }
            && !(
                CronSyntax.TryParse(expression, out cron, out reason)
                && CronSyntax.TryFindZone(timer.Zone, out zone, out reason)
            )
        )
        {
            return false;
        }

        schedule = new TimerSchedule((long)(timer.Interval?.TotalMilliseconds ?? 0), cron, zone);
        return true;
    }

    /// <summary>Returns the next occurrence after a given time, or null if there is none.</summary>
    public long? After(long momentMs) =>
        _cron is not null ? Cron(momentMs)
        : _intervalMs > 0 ? momentMs + _intervalMs
        : null;

    /// <summary>Returns the occurrences that are due.</summary>
    /// <param name="nextMs">
    /// The first occurrence for which the timer has not fired. It must not be later than
    /// <paramref name="nowMs"/>.
    /// </param>
    /// <param name="nowMs">The current time.</param>
    /// <param name="lastMax">
    /// The maximum number of occurrences to return. Earlier ones are only counted.
    /// </param>
    public DueOccurrences Due(long nextMs, long nowMs, int lastMax)
    {
        if (_cron is null)
        {
            return DueByInterval(nextMs, nowMs, lastMax);
        }

        var moments = new Queue<long>();
        var missed = 0;
        for (long? moment = nextMs; moment <= nowMs; moment = Cron(moment.Value))
        {
            moments.Enqueue(moment.Value);
            if (moments.Count > lastMax)
            {
                moments.Dequeue();
                missed++;
            }

            if (missed >= TimerLimits.MissedCountMax)
            {
                return new DueOccurrences([.. LastOfCron(nextMs, nowMs, lastMax)], missed);
            }
        }

        return new DueOccurrences([.. moments], missed);
    }

    private DueOccurrences DueByInterval(long nextMs, long nowMs, int lastMax)
    {
        var count = _intervalMs == 0 ? 1 : ((nowMs - nextMs) / _intervalMs) + 1;
        var missed = Math.Max(0, count - lastMax);
        var moments = new long[count - missed];
        for (var i = 0; i < moments.Length; i++)
        {
            moments[i] = nextMs + ((missed + i) * _intervalMs);
        }

        return new DueOccurrences(moments, (int)Math.Min(missed, TimerLimits.MissedCountMax));
    }

    /// <summary>
    /// Returns the latest occurrences up to now, without computing all earlier occurrences.
    /// </summary>
    private Queue<long> LastOfCron(long nextMs, long nowMs, int lastMax)
    {
        var last = new Queue<long>();
        foreach (var span in LookBackSpans)
        {
            var begin = Math.Max(nextMs - 1, nowMs - span);
            last.Clear();
            for (var moment = Cron(begin); moment <= nowMs; moment = Cron(moment.Value))
            {
                last.Enqueue(moment.Value);
                if (last.Count > lastMax)
                {
                    last.Dequeue();
                }
            }

            if (last.Count == lastMax || begin < nextMs)
            {
                break;
            }
        }

        return last;
    }

    private long? Cron(long afterMs) =>
        _cron!
            .GetNextOccurrence(DateTimeOffset.FromUnixTimeMilliseconds(afterMs), _zone)
            ?.ToUnixTimeMilliseconds();
}
