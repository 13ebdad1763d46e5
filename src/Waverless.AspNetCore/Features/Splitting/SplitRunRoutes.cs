using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Waverless.Apps;
using Waverless.AspNetCore.Functions;
using Waverless.AspNetCore.Management.Keys;
using Waverless.AspNetCore.Problems;
using Waverless.Cluster.Views;
using Waverless.Hosting.Views;
using Waverless.Invocations;

namespace Waverless.AspNetCore.Management;

/// <summary>Routes to list, show and cancel the runs of a function, and to read their data.</summary>
internal sealed class SplitRunRoutes(NodeAccess node)
{
    private const string Path = ApiPath.Root + "runs/{app}/{function}";

    private delegate ValueTask<ViewResponse> Operation(SplitRunResponses runs, HttpContext context);

    private delegate ValueTask<Stream> Download(string function, HttpContext context);

    public void Map(IEndpointRouteBuilder routes, ManagementGuard guard)
    {
        void Add(
            string path,
            string method,
            ManagementRole? role,
            Func<string, HttpContext, Task> run
        ) =>
            routes.MapMethods(
                path,
                [method],
                guard.Protect(
                    AppData.For(node, (context, app) => RunAsync(context, app, run)),
                    role
                )
            );

        void Route(string path, string method, Operation operation) =>
            Add(
                path,
                method,
                null,
                async (function, context) =>
                    await ViewResponses.WriteAsync(
                        context,
                        await operation(new(node.Splits, function), context)
                    )
            );

        void RawData(string path, Download open) =>
            Add(
                path,
                HttpMethods.Get,
                Caller.RawDataRole,
                async (function, context) =>
                    await StreamResponse.WriteAsync(context, await open(function, context))
            );

        RawData(
            Path + "/{name}/result",
            (function, context) =>
                node.Splits.OpenResultAsync(function, NameOf(context), context.RequestAborted)
        );
        RawData(
            Path + "/{name}/parts/{part}",
            (function, context) =>
                node.Splits.OpenFailingPartAsync(
                    function,
                    NameOf(context),
                    (string)context.Request.RouteValues["part"]!,
                    context.RequestAborted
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

    private static async Task RunAsync(
        HttpContext context,
        DeployedApp app,
        Func<string, HttpContext, Task> run
    )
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
            await run(address, context);
        }
        catch (InvocationRefusedException refused)
            when (refused.Status == InvocationStatus.PermissionDenied)
        {
            var detail = $"The runs of '{address}' belong to tenants.{TenantParameter.Hint}";
            await ProblemWriter.WriteAsync(context, StatusTable.BadRequest, detail);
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
