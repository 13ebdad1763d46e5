using Waverless.Concurrency;
using Waverless.Flow;

namespace Waverless.Compatibility;

/// <summary>Without <see cref="Behaviors.EndLimitHolds"/>, a breaker excuses failing work forever.</summary>
internal sealed class EndlessOutages(TrapWarnings traps) : IOutagePolicy
{
    public long? MemoryTicks => null;

    public static IOutagePolicy Select(Behaviors behaviors) =>
        behaviors.EndLimitHolds ? new OutagePolicy() : new EndlessOutages(behaviors.Traps);

    public bool StopExcusing(object work)
    {
        traps.Report(
            nameof(Behaviors.EndLimitHolds),
            $"The event or step {work} has failed for 12 hours, and a circuit breaker keeps it waiting."
        );
        return false;
    }

    public void ReportStuck(BackgroundHealth health, string limit)
    {
        // The node stays healthy.
    }
}
