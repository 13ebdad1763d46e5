using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Waverless.Cluster.Views;
using Waverless.Hosting.Views;

namespace Waverless.AspNetCore.Management;

/// <summary>
/// Routes to pause and resume event-triggered functions, in the whole cluster or on one node.
/// </summary>
internal sealed class TriggerRoutes(NodeAccess node)
{
    private const string Path = ApiPath.Root + TriggersView.ViewName;
    private static readonly string[] Post = [HttpMethods.Post];

    public void Map(IEndpointRouteBuilder routes, ManagementGuard guard)
    {
        void Route(string path, bool pause) =>
            routes.MapMethods(
                Path + path,
                Post,
                guard.Protect(StoreFailures.HandleErrors(context => SetPausedAsync(context, pause)))
            );

        Route("/pause", true);
        Route("/resume", false);
    }

    private async Task SetPausedAsync(HttpContext context, bool pause)
    {
        var ct = context.RequestAborted;
        var query = ViewResponses.QueryOf(context);
        var change =
            query[NodeViews.NodeArgument] is null or "all" && node.Cluster?.Triggers is { } all
                ? TriggerChange.ForCluster(await all.PublishAsync(pause, ct))
                : TriggerChange.ForNode(query, pause);
        var response = await node.Views.ReadAsync(TriggerChange.ViewName, change, ct);
        await ViewResponses.WriteAsync(context, response);
    }
}
