using Microsoft.Extensions.DependencyInjection;
using Waverless.Cluster;
using Waverless.Cluster.Moves;
using Waverless.Concurrency;
using Waverless.Hosting.Joining;
using Waverless.Kv;
using Waverless.Nodes;

namespace Waverless.Hosting.Cluster;

/// <summary>
/// Lets nodes join and leave the cluster. The state of joins and leaves is in the cluster's
/// metadata.
/// </summary>
internal sealed class ClusterNodes(NodeSource nodes, IServiceProvider services) : IClusterNodes
{
    private Node Node => nodes.Node;

    private JoinCoordinator Joins => field ??= services.GetRequiredService<JoinCoordinator>();

    public async Task LeaveAsync(NodeId? leaving, CancellationToken ct)
    {
        CallerContext.Leave();
        var cluster = Cluster();
        var id = leaving ?? cluster.Self;
        try
        {
            await (
                cluster.Leases?.LeaveAsync(id, ct) ?? cluster.Moves!.Departure.LeaveAsync(id, ct)
            );
        }
        catch (LeaveException e)
        {
            throw new ClusterChangeException(ErrorOf(e.Error), e.Message, e);
        }
        catch (StorageException e)
        {
            throw new ClusterChangeException(ClusterChangeError.Unavailable, e.Message, e);
        }
    }

    public Task<JoinInvitation> InviteAsync(TimeSpan? lifetime, CancellationToken ct)
    {
        using var outside = CallerContext.Suspend();
        return Cluster().Leases is null
            ? Joins.InviteAsync(lifetime, ct)
            : throw new ClusterChangeException(
                ClusterChangeError.NoAuthority,
                "Hosts join this cluster without a token. Start them with the same connection string "
                    + "for PostgreSQL."
            );
    }

    private ClusterMember Cluster() =>
        Node.Cluster is { } cluster && (cluster.Moves is not null || cluster.Leases is not null)
            ? cluster
            : throw new ClusterChangeException(
                ClusterChangeError.NotClustered,
                "This host is not a node of a cluster, or its store cannot move partitions. "
                    + "Expected a host that sets 'Waverless:ClusterFile', 'Waverless:Nodes' or "
                    + "'Waverless:Join'."
            );

    private static ClusterChangeError ErrorOf(LeaveError error) =>
        error switch
        {
            LeaveError.UnknownNode => ClusterChangeError.UnknownNode,
            LeaveError.HoldsMetadata => ClusterChangeError.HoldsMetadata,
            LeaveError.LastWorker => ClusterChangeError.LastWorker,
            LeaveError.Away => ClusterChangeError.NodeAway,
            LeaveError.Restarted => ClusterChangeError.Restarted,
            _ => ClusterChangeError.Unavailable,
        };
}
