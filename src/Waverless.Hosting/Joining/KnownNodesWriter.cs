using Microsoft.Extensions.Logging;
using Waverless.Cluster;
using Waverless.Cluster.Membership;
using Waverless.Diagnostics;

namespace Waverless.Hosting.Joining;

/// <summary>
/// Saves the list of known nodes whenever the list changes. After a restart, this node uses the
/// list to find the cluster, even if the nodes that it first contacted no longer exist.
/// </summary>
internal sealed class KnownNodesWriter(ClusterMember cluster, JoinedFolder folder, ILogger logger)
{
    private readonly Lock _lock = new();
    private string _saved = "";

    /// <summary>
    /// Saves the list of known nodes after each membership change, until this node leaves the
    /// cluster.
    /// </summary>
    public void Start() => cluster.Members.Changed += OnMembersChanged;

    private void OnMembersChanged(MembershipView _)
    {
        lock (_lock)
        {
            SaveLatest();
        }
    }

    /// <summary>
    /// Saves the current list of nodes, which can be newer than the membership change that triggered this
    /// call.
    /// </summary>
    private void SaveLatest()
    {
        var nodes = cluster.AvailableNodes().Where(node => node.Id != cluster.Self).ToList();
        var text = string.Join(' ', nodes.Select(node => $"{node.Address} {node.Roles}"));
        if (text == _saved || nodes.Count == 0)
        {
            return;
        }

        try
        {
            folder.Save(nodes);
            _saved = text;
            Failpoints.Hit(Failpoint.JoinSeen);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Log.NodesNotKept(logger, e.Message);
        }
    }
}
