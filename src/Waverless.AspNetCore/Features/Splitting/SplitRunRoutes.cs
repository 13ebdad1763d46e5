using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Waverless.Apps;
using Waverless.AspNetCore.Management.Keys;
using Waverless.AspNetCore.Problems;
using Waverless.Cluster.Views;
using Waverless.Hosting.Views;
using Waverless.Invocations;

namespace Waverless.AspNetCore.Management;

/// <summary>Routes to list, show and cancel the runs of a function that splits.</summary>
internal sealed class SplitRunRoutes(NodeAccess node)
{
    private const string Path = ApiPath.Root + "runs/{app}/{function}";

    private delegate ValueTask<ViewResponse> Operation(SplitRunResponses runs, HttpContext context);

    public void Map(IEndpointRouteBuilder routes, ManagementGuard guard)
    {
        void Route(string path, string method, Operation operation) =>
            routes.MapMethods(
                path,
                [method],
                guard.Protect(
                    AppData.For(node, (context, app) => RunAsync(context, app, operation))
                )
            );

        Route(
            Path,
            HttpMethods.Get,
            (runs, context) =>
                runs.ListAsync(ViewResponses.QueryOf(context), context.RequestAborted)
        );
        Route(
            Path + "/{name}",
            HttpMethods.Get,
            (runs, context) => runs.FindAsync(NameOf(context), context.RequestAborted)
        );
        Route(
            Path + "/{name}",
            HttpMethods.Delete,
            (runs, context) => runs.CancelAsync(NameOf(context), context.RequestAborted)
        );
    }

    private static string NameOf(HttpContext context) =>
        (string)context.Request.RouteValues["name"]!;

    private async Task RunAsync(HttpContext context, DeployedApp app, Operation operation)
    {
        var name = (string)context.Request.RouteValues["function"]!;
        var address = $"{app.Manifest.Name}/{name}";
        if (app.Manifest.Find(name) is not { Split: not null })
        {
            await ProblemWriter.WriteAsync(
                context,
                StatusTable.NotFound,
                $"'{address}' has no runs. Name a function that has 'split'."
            );
            return;
        }

        try
        {
            var response = await operation(new(node.Splits, address), context);
            await ViewResponses.WriteAsync(context, response);
        }
        catch (InvocationRefusedException refused)
        {
            await ProblemWriter.WriteAsync(
                context,
                StatusTable.Of(refused.Status),
                refused.Message
            );
        }
    }
}
