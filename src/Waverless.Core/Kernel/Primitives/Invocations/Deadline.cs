namespace Waverless.Invocations;

/// <summary>The time by which an invocation must end, on the node's monotonic clock.</summary>
/// <param name="Timestamp">
/// The deadline in units of <see cref="TimeProvider.GetTimestamp"/>.
/// </param>
public readonly record struct Deadline(long Timestamp)
{
    /// <summary>Returns the deadline for a timeout that begins now.</summary>
    /// <param name="time">The node's clock.</param>
    /// <param name="timeout">Time until the deadline.</param>
    public static Deadline After(TimeProvider time, TimeSpan timeout)
    {
        ArgumentNullException.ThrowIfNull(time);
        return After(PausableClock.For(time).GetTimestamp(), time, timeout);
    }

    /// <summary>Returns the deadline for a timeout that begins at a known timestamp.</summary>
    internal static Deadline After(long now, TimeProvider time, TimeSpan timeout)
    {
        var ticks = timeout.TotalSeconds * time.TimestampFrequency;
        return ticks >= long.MaxValue - now ? new(long.MaxValue) : new(now + (long)ticks);
    }

    /// <summary>Returns the remaining time. Zero if the deadline has passed.</summary>
    /// <param name="time">The node's clock.</param>
    public TimeSpan Remaining(TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(time);
        var left = time.GetElapsedTime(PausableClock.For(time).GetTimestamp(), Timestamp);
        return left > TimeSpan.Zero ? left : TimeSpan.Zero;
    }

    /// <summary>Returns the earlier of two deadlines.</summary>
    /// <param name="other">Another deadline.</param>
    public Deadline Earlier(Deadline other) => Timestamp <= other.Timestamp ? this : other;
}
