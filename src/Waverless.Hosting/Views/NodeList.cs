using Waverless.Cluster;
using Waverless.Cluster.Membership;
using Waverless.Hosting.Api;

namespace Waverless.Hosting.Views;

/// <summary>
/// Lists the nodes of a cluster: the report of each available node, and the last known
/// state of each unavailable node.
/// </summary>
internal sealed class NodeList(ClusterMember? cluster)
{
    /// <summary>
    /// Returns the cluster members that did not respond. Omits members that have left the cluster.
    /// </summary>
    public IEnumerable<Member> FindUnavailable(IEnumerable<NodeInfo> reports) =>
        cluster?.Members.Current.Members.Where(member =>
            member.State != MemberState.Left && reports.All(one => one.Node != member.Id.Value)
        )
        ?? [];

    public NodeInfo[] Merge(IEnumerable<NodeInfo> reports, bool isWhole)
    {
        var unavailable = isWhole ? FindUnavailable(reports).Select(Describe) : [];
        return [.. reports.Select(WithSeenState).Concat(unavailable).OrderBy(one => one.Node)];
    }

    private NodeInfo WithSeenState(NodeInfo report)
    {
        var seen = cluster?.Members.Current.Members.FirstOrDefault(one =>
            one.Id.Value == report.Node
        );
        return seen is null ? report : report with { State = MembershipMetrics.Name(seen.State) };
    }

    private static NodeInfo Describe(Member member) =>
        new(
            member.Id.Value,
            Name: null,
            MembershipMetrics.Name(member.State),
            member.Since,
            NodeDetails.NamesOf(member.Profile.Roles),
            Http: member.Profile.HttpAddress
        );
}
