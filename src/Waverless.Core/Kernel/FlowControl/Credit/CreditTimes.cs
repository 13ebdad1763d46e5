namespace Waverless.Flow;

/// <summary>The times of the credit protocol. Numbers are ticks of monotonic clocks.</summary>
internal static class CreditTimes
{
    /// <summary>Longest time between two reports of a bucket that has credit.</summary>
    public const long ReportInterval = TimeSpan.TicksPerSecond;

    /// <summary>Time from a successful request until the node stops starting runs.</summary>
    public const long Lease = 5 * TimeSpan.TicksPerSecond;

    /// <summary>Time from the last report until the ledger takes a node's credit back.</summary>
    public const long Expiry = 10 * TimeSpan.TicksPerSecond;

    /// <summary>Time after a commit for which a ledger renews leases without another commit.</summary>
    public const long FenceInterval = TimeSpan.TicksPerSecond;

    /// <summary>Time without a report after which a node's demand is ignored.</summary>
    public const long SilenceTimeout = 2 * TimeSpan.TicksPerSecond;

    /// <summary>Time without use after which a node returns the credit of a bucket.</summary>
    public const long IdleTimeout = 5 * TimeSpan.TicksPerSecond;

    /// <summary>Time for which a busy node keeps credit that is too small to be divided.</summary>
    public const long Round = 100 * TimeSpan.TicksPerMillisecond;

    /// <summary>Time between two requests while a call waits for the reports of other nodes.</summary>
    public const long CallInterval = 10 * TimeSpan.TicksPerMillisecond;

    public const long RetryDelay = 250 * TimeSpan.TicksPerMillisecond;

    public static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Longest wait for credit of a call that does not wait for the limit.</summary>
    public static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Returns whether credit for a rate is granted in small amounts that are used once. Credit for a
    /// shorter window is a share of the rate, which the node uses again in each period.
    /// </summary>
    public static bool IsLong(long span) => span >= 2 * TimeSpan.TicksPerSecond;
}
