using Waverless.Timers;

namespace Waverless.Apps;

/// <summary>Computes the occurrences of schedules.</summary>
public static class FunctionTimerExtensions
{
    /// <summary>Computes the next occurrences in UTC, without setting a timer.</summary>
    /// <param name="timer">The schedule.</param>
    /// <param name="after">
    /// The occurrences are later than this time. An interval without a first date counts from it.
    /// </param>
    /// <param name="count">Maximum number of occurrences. Fewer are returned if the schedule ends.</param>
    /// <exception cref="ArgumentOutOfRangeException">The count is negative.</exception>
    /// <exception cref="InvalidOperationException">
    /// The dates of the schedule are invalid, or this machine cannot read its time zone.
    /// </exception>
    public static IReadOnlyList<DateTimeOffset> GetOccurrences(
        this FunctionTimer timer,
        DateTimeOffset after,
        int count
    )
    {
        ArgumentNullException.ThrowIfNull(timer);
        ArgumentOutOfRangeException.ThrowIfNegative(count);
        var error = timer.FindDateError();
        if (error is not null || !TimerSchedule.TryCreate(timer, out var schedule, out error))
        {
            throw new InvalidOperationException(error);
        }

        if (timer.At is { } only)
        {
            return only > after && count > 0 ? [only] : [];
        }

        List<DateTimeOffset> found = [];
        var next = schedule.Upcoming(after.ToUnixTimeMilliseconds());
        while (found.Count < count && next is { } ms and < TimerRecord.NeverMs)
        {
            found.Add(DateTimeOffset.FromUnixTimeMilliseconds(ms));
            next = schedule.After(ms);
        }

        return found;
    }
}
