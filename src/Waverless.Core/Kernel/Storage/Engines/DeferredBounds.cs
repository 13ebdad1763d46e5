namespace Waverless.Kv;

/// <summary>Limits for the number of timers and delayed messages in a partition.</summary>
internal sealed record DeferredBounds
{
    public const long TimersMaxDefault = 1_000_000;
    public const long MessagesMaxDefault = 1_000_000;

    /// <summary>
    /// Factor by which the limits for functions exceed the limits for host code. For example, if
    /// host code can add timers until a partition has 1 million, functions can add timers until the
    /// partition has 10 million.
    /// </summary>
    public const int ReserveFactor = 10;

    /// <summary>Maximum number of timers per partition.</summary>
    public long TimersMax { get; init; } = TimersMaxDefault;

    /// <summary>Maximum number of delayed messages per partition.</summary>
    public long MessagesMax { get; init; } = MessagesMaxDefault;

    /// <summary>
    /// Returns the limits for host code if <paramref name="isRoot"/> is true, otherwise the limits
    /// for functions.
    /// </summary>
    public DeferredCounts For(bool isRoot) =>
        isRoot
            ? new DeferredCounts(TimersMax, MessagesMax)
            : new DeferredCounts(TimersMax * ReserveFactor, MessagesMax * ReserveFactor);
}
