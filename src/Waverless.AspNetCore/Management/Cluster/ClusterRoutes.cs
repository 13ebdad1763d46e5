using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Waverless.AspNetCore.Problems;
using Waverless.Cluster;
using Waverless.Cluster.Membership;
using Waverless.Hosting.Api;
using Waverless.Hosting.Views;
using Waverless.Kv.Transfer;

namespace Waverless.AspNetCore.Management;

/// <summary>
/// Routes that return the members of the cluster and the placement of partitions.
/// </summary>
internal sealed class ClusterRoutes(NodeAccess node)
{
    private const string Path = "/_waverless/api/v1/cluster/";
    private static readonly string[] Get = [HttpMethods.Get];

    public void Map(IEndpointRouteBuilder routes, ManagementGuard guard)
    {
        void Route(string path, Func<HttpContext, ClusterMember, Task> endpoint) =>
            routes.MapMethods(Path + path, Get, guard.Protect(InCluster(endpoint)));

        Route("members", GetMembersAsync);
        Route("placement", GetPlacementAsync);
    }

    private RequestDelegate InCluster(Func<HttpContext, ClusterMember, Task> endpoint) =>
        context =>
            node.Cluster is { } cluster
                ? endpoint(context, cluster)
                : ProblemWriter.WriteAsync(
                    context,
                    StatusTable.NotClustered,
                    "This node is not in a cluster. To run it in a cluster, configure "
                        + "'Waverless:ClusterFile' or 'Waverless:Nodes'."
                );

    private static Task GetMembersAsync(HttpContext context, ClusterMember cluster)
    {
        var (current, work) = (cluster.Members.Current, cluster.View);
        var members = current.Members.Select(member => new ClusterMemberInfo(
            member.Id.Value,
            MembershipMetrics.Name(member.State),
            member.Since,
            $"{member.Profile.Address.Host}:{member.Profile.Address.Port}",
            member.Profile.HttpAddress,
            NodeDetails.NamesOf(member.Profile.Roles),
            member.Profile.Weight,
            [.. member.Profile.Tags],
            member.Boot.ToString(CultureInfo.InvariantCulture),
            member.Incarnation,
            member.AcceptsWork,
            cluster.Owners.Map.ShardCountOf(member.Id),
            work.IndexOf(member.Id) is >= 0 and var i && work.Nodes[i] is { Report: > 0 } load
                ? new(load.Active, load.Queued, load.Slots, load.BacklogMs, load.Cpu)
                : null
        ));
        var response = new MembersInfo(cluster.Self.Value, current.Epoch, [.. members]);
        return ManagementResponse.WriteAsync(context, response);
    }

    private Task GetPlacementAsync(HttpContext context, ClusterMember cluster)
    {
        var wanted = context.Request.Query["app"].ToString();
        var apps = node
            .Catalog.Apps.Values.Select(app => app.Partitions)
            .Where(app => wanted.Length == 0 || app.App == wanted)
            .OrderBy(app => app.App, StringComparer.Ordinal);
        var map = cluster.Owners.Map;
        var partitions = apps.SelectMany(app => Enumerable.Range(0, app.Count).Select(app.IdOf))
            .ToLookup(
                one => cluster.Owners.OwnerOf(one, map),
                one => new PlacedPartitionInfo(one.App, one.Number, Shards.Of(one))
            );
        var owners = map
            .Owners.CountBy(owner => owner)
            .Select(one => new OwnerInfo(one.Key.Value, one.Value, [.. partitions[one.Key]]));
        var placement = new PlacementInfo(
            map.Epoch,
            Shards.Count,
            cluster.Moves?.PendingShards ?? 0,
            cluster.Owners.Coordinator.Value,
            [.. owners.OrderBy(owner => owner.Node)]
        );
        return ManagementResponse.WriteAsync(context, placement);
    }
}
