namespace Waverless.Concurrency;

/// <summary>Delays that double from the first to the longest.</summary>
internal readonly record struct Backoff(TimeSpan First, TimeSpan Longest)
{
    private const int DoublingsMax = 30;

    /// <summary>Creates a constant delay.</summary>
    public static implicit operator Backoff(TimeSpan delay) => new(delay, delay);

    /// <summary>Creates delays that only the caller's attempts or timeout limit.</summary>
    public static Backoff From(TimeSpan first) => new(first, TimeSpan.MaxValue);

    /// <summary>Returns the delay after a number of consecutive attempts, counted from 1.</summary>
    public TimeSpan After(long attempts)
    {
        var doublings = (int)Math.Clamp(attempts - 1, 0, DoublingsMax);
        return First.Ticks > Longest.Ticks >> doublings ? Longest : new(First.Ticks << doublings);
    }
}
