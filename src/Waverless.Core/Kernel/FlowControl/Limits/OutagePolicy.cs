using Waverless.Concurrency;

namespace Waverless.Flow;

/// <summary>Handles work that keeps failing while a circuit breaker excuses its attempts.</summary>
internal interface IOutagePolicy
{
    /// <summary>Ticks for which an idle key remembers its failing work. Null for no extra time.</summary>
    long? MemoryTicks { get; }

    /// <summary>Returns whether work that has failed for too long uses up its attempts again.</summary>
    bool StopExcusing(object work);

    /// <summary>Reports a limit whose circuit has been open for too long.</summary>
    void ReportStuck(BackgroundHealth health, string limit);
}

internal sealed class OutagePolicy : IOutagePolicy
{
    public const long ExcusedMax = 12 * TimeSpan.TicksPerHour;

    public long? MemoryTicks => ExcusedMax;

    public bool StopExcusing(object work) => true;

    public void ReportStuck(BackgroundHealth health, string limit) =>
        health.GiveUp(
            LimitWork.Circuit,
            limit,
            "No run has succeeded for 12 hours. If the service works, remove the circuit breaker until "
                + "the failing events are dead letters."
        );
}
