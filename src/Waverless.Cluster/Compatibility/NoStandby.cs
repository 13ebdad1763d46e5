using Waverless.Cluster.Leases;
using Waverless.Cluster.Updates;
using Waverless.Compatibility;

namespace Waverless.Cluster.Compatibility;

/// <summary>Before 1.2, an isolated host is not ready until the other host stops.</summary>
internal sealed class NoStandby(TrapWarnings traps) : IStandbyRule
{
    public bool TryStandBy()
    {
        traps.Report(
            nameof(Behaviors.StandByWhenIsolated),
            "This host cannot reach the only other host, and is not ready until that host stops. A "
                + "deployment that waits for '/health/ready' does not finish."
        );
        return false;
    }

    public IEnumerable<RosterNode> CandidatesIn(Roster roster) => [];

    public static IStandbyRule Select(Behaviors behaviors) =>
        behaviors.StandByWhenIsolated ? new IsolatedStandby() : new NoStandby(behaviors.Traps);
}
