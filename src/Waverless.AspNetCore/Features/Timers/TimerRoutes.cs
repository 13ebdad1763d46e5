using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Waverless.Apps;
using Waverless.AspNetCore.Management.Keys;
using Waverless.Cluster.Views;
using Waverless.Hosting.Views;

namespace Waverless.AspNetCore.Management;

/// <summary>Route that fires a timer now, in addition to its schedule.</summary>
internal sealed class TimerRoutes(NodeAccess node)
{
    public void Map(IEndpointRouteBuilder routes, ManagementGuard guard) =>
        routes.MapMethods(
            ApiPath.Root + "timers/{app}/{function}/run",
            [HttpMethods.Post],
            guard.Protect(AppData.For(node, RunAsync))
        );

    private async Task RunAsync(HttpContext context, DeployedApp deployed)
    {
        Task RejectAsync(string code, string reason) =>
            ViewResponses.RejectAsync(context, ViewResponse.Error(code, reason));

        var (route, query) = (context.Request.RouteValues, ViewResponses.QueryOf(context));
        var (app, function) = ((string)route["app"]!, (string)route["function"]!);
        var last = deployed.Partitions.Count - 1;
        if (!query.TryGetNumber("partition", 0, last, 0, out var partition))
        {
            await RejectAsync(
                ViewResponse.BadRequest,
                $"'partition' is '{query["partition"]}'; expected 0 to {last}."
            );
            return;
        }

        var name = query["name"];
        var fired = await node.Timers(app)
            .FireAsync(function, name, (int)partition, context.RequestAborted);
        await (
            fired is { } result
                ? CommitResponse.WriteAsync(context, result)
                : RejectAsync(
                    ViewResponse.NotFound,
                    TenantRows.Selected is { } tenant
                            ? $"The tenant has no such timer of '{app}/{function}'; expected '{tenant}/NAME'."
                        : name is null
                            ? $"'{app}/{function}' declares no timer. For a timer that "
                                + "code has set, add 'name'."
                        : $"'{app}/{function}' has no timer '{name}' in partition {partition}."
                )
        );
    }
}
