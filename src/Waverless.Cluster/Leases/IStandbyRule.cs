using Waverless.Cluster.Updates;

namespace Waverless.Cluster.Leases;

/// <summary>Decides whether a host without a connection may replace the only other host.</summary>
internal interface IStandbyRule
{
    /// <summary>Returns whether this host stands by. Called only if the host could.</summary>
    bool TryStandBy();

    /// <summary>Returns the nodes that could take over from this node.</summary>
    IEnumerable<RosterNode> CandidatesIn(Roster roster);
}

/// <summary>Every live host that is cut off from the only owner can stand by.</summary>
internal sealed class IsolatedStandby : IStandbyRule
{
    public bool TryStandBy() => true;

    public IEnumerable<RosterNode> CandidatesIn(Roster roster) =>
        roster.Connected is [var only] && only == roster.Self
            ? roster.Nodes.Where(node =>
                node is { IsLive: true, IsOwner: false } && node.IsCutFrom(only)
            )
            : [];
}
