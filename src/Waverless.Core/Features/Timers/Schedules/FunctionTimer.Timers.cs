using Waverless.Timers;

namespace Waverless.Apps;

public sealed partial record FunctionTimer
{
    /// <summary>Computes the next occurrences in UTC, without setting a timer.</summary>
    /// <param name="after">
    /// The occurrences are later than this time. An interval without <see cref="StartsAt"/> counts from it.
    /// </param>
    /// <param name="count">Maximum number of occurrences. Fewer are returned if the schedule ends.</param>
    /// <exception cref="ArgumentOutOfRangeException">The count is negative.</exception>
    /// <exception cref="InvalidOperationException">
    /// The dates of the schedule are invalid, or this machine cannot read its time zone.
    /// </exception>
    public IReadOnlyList<DateTimeOffset> GetOccurrences(DateTimeOffset after, int count)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(count);
        var error = FindDateError();
        if (error is not null || !TimerSchedule.TryCreate(this, out var schedule, out error))
        {
            throw new InvalidOperationException(error);
        }

        if (At is { } only)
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
