using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Waverless.Cluster.Views;
using Waverless.Hosting.Views;

namespace Waverless.AspNetCore.Management;

/// <summary>Routes for the statistics, integrity checks and backups of one node's store.</summary>
internal sealed class MaintenanceRoutes(NodeAccess node)
{
    public void Map(IEndpointRouteBuilder routes, ManagementGuard guard)
    {
        void Route(string method, string view, ManagementRole? role = null) =>
            routes.MapMethods(
                ApiPath.Root + view,
                [method],
                guard.Protect(context => RunAsync(context, view), role)
            );

        Route(HttpMethods.Get, StatisticsView.ViewName);
        Route(HttpMethods.Post, IntegrityView.ViewName);
        Route(HttpMethods.Post, BackupView.ViewName, ManagementRole.Deploy);
    }

    private async Task RunAsync(HttpContext context, string view)
    {
        var query = ViewResponses.QueryOf(context);
        var response =
            query[NodeViews.NodeArgument] == "all" && node.Cluster is not null
                ? ViewResponse.Error(
                    ViewResponse.BadRequest,
                    "'node' is 'all'; expected one id. Send a request for each node."
                )
                : await node.Views.ReadAsync(view, query, context.RequestAborted);
        await ViewResponses.WriteAsync(context, response);
    }
}
