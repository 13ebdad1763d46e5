using System.Diagnostics.CodeAnalysis;
using Cronos;
using Waverless.Apps;

namespace Waverless.Timers;

/// <summary>Computes the occurrences of a timer in Unix milliseconds. Immutable.</summary>
internal sealed class TimerSchedule
{
    /// <summary>The start of the year 2499, near which the cron library stops computing.</summary>
    private const long CronEndMs = 16_693_689_600_000;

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
    private readonly List<CronExpression>? _cron;
    private readonly TimeZoneInfo _zone;
    private readonly long? _startMs;
    private readonly long? _endMs;

    private TimerSchedule(FunctionTimer timer, List<CronExpression>? cron, TimeZoneInfo zone)
    {
        _intervalMs = (long)(timer.Interval?.TotalMilliseconds ?? 0);
        _startMs = timer.StartsAt?.ToUnixTimeMilliseconds();
        _endMs = timer.EndsAt?.ToUnixTimeMilliseconds();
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
        List<CronExpression>? cron = null;
        var zone = TimeZoneInfo.Utc;
        if (timer is { Cron: { } expression, IsNever: false })
        {
            cron = [];
            foreach (var alternative in expression.Split(CronDialects.Or))
            {
                if (!CronSyntax.TryParse(alternative, out var parsed, out reason))
                {
                    return false;
                }

                cron.Add(parsed);
            }

            if (!CronSyntax.TryFindZone(timer.Zone, out zone, out reason))
            {
                return false;
            }
        }

        schedule = new TimerSchedule(timer, cron, zone);
        return true;
    }

    /// <summary>Returns the first occurrence of a timer that is set now, like <see cref="After"/>.</summary>
    /// <remarks>
    /// A start that has just passed counts, because code that passes the current time means "at once".
    /// </remarks>
    public long? First(long nowMs) =>
        _startMs is { } startMs && nowMs - startMs <= TimerLimits.SkipThreshold.TotalMilliseconds
            ? Upcoming(startMs - 1)
            : Upcoming(nowMs);

    /// <summary>Like <see cref="After"/>, but for a time that need not be an occurrence.</summary>
    public long? Upcoming(long timeMs)
    {
        if (_intervalMs == 0 || _startMs is not { } startMs)
        {
            return After(timeMs);
        }

        return timeMs < startMs ? startMs : After(timeMs - ((timeMs - startMs) % _intervalMs));
    }

    /// <summary>
    /// Returns the occurrence that follows another one. Null if the timer does not repeat, and
    /// <see cref="TimerRecord.NeverMs"/> if its schedule has ended.
    /// </summary>
    public long? After(long momentMs)
    {
        if (_cron is null && _intervalMs == 0)
        {
            return null;
        }

        var next = _cron is null
            ? momentMs + _intervalMs
            : Cron(Math.Max(momentMs, _startMs - 1 ?? momentMs));
        return next <= (_endMs ?? TimerRecord.NeverMs) ? next : TimerRecord.NeverMs;
    }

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
        nowMs = Math.Max(nextMs, Math.Min(nowMs, _endMs ?? nowMs));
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

    private long? Cron(long afterMs)
    {
        if (afterMs >= CronEndMs)
        {
            return null;
        }

        var after = DateTimeOffset.FromUnixTimeMilliseconds(Math.Max(-1, afterMs));
        DateTimeOffset? first = null;
        foreach (var cron in _cron!)
        {
            var next = cron.GetNextOccurrence(after, _zone);
            first = first is null || next < first ? next : first;
        }

        return first?.ToUnixTimeMilliseconds();
    }
}
