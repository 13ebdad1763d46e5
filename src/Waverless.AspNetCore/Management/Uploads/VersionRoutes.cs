using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.AspNetCore.Problems;
using Waverless.Hosting.Api;

namespace Waverless.AspNetCore.Management;

/// <summary>Routes to list the versions of an app, to roll it back and to remove it.</summary>
internal sealed class VersionRoutes(NodeAccess node, ILogger logger)
{
    private const string Path = "/_waverless/api/v1/apps/{app}/";
    private static readonly string[] Post = [HttpMethods.Post];
    private static readonly string[] Get = [HttpMethods.Get];

    public void Map(IEndpointRouteBuilder routes, ManagementGuard guard)
    {
        routes.MapMethods(
            Path + "versions",
            Get,
            guard.Protect(StoreFailures.HandleErrors(ListVersionsAsync))
        );
        routes.MapMethods(
            Path + "rollback",
            Post,
            guard.Protect(HandleErrors(RollBackAsync), ManagementRole.Deploy)
        );
        routes.MapMethods(
            Path + "remove",
            Post,
            guard.Protect(HandleErrors(RemoveAsync), ManagementRole.Deploy)
        );
        routes.MapMethods(
            ApiPath.Root + "removed-apps",
            Get,
            guard.Protect(HandleErrors(ListRemovedAsync))
        );
    }

    public static Problem ProblemOf(AppOperationException refused) =>
        new(
            refused.Error switch
            {
                AppOperationError.NotFound => StatusTable.NotFound,
                AppOperationError.VersionNotKept => StatusTable.VersionNotKept,
                AppOperationError.NotSwitched => StatusTable.NotSwitched,
                AppOperationError.RemovalPending => StatusTable.RemovalPending,
                AppOperationError.VersionChanged => StatusTable.VersionChanged,
                _ => StatusTable.NotRemovable,
            },
            refused.Message
        );

    private static RequestDelegate HandleErrors(RequestDelegate endpoint) =>
        StoreFailures.HandleErrors(async context =>
        {
            try
            {
                await endpoint(context);
            }
            catch (AppOperationException refused)
            {
                await ProblemWriter.WriteAsync(context, ProblemOf(refused));
            }
            catch (AppRejectedException rejection)
            {
                await ProblemWriter.WriteAsync(context, Problem.From(rejection));
            }
        });

    private async Task ListVersionsAsync(HttpContext context)
    {
        var app = AppOf(context);
        var versions = await node.Versions.ListAsync(app, context.RequestAborted);
        if (versions.Count == 0)
        {
            await RejectUnknownAsync(context, app);
            return;
        }

        var active = versions.FirstOrDefault(version => version.IsActive)?.Hash;
        var all = versions.Select(version => new VersionInfo(
            version.Hash,
            version.IsActive,
            version.Deployed is { } time ? Timestamp.Exact(time) : null
        ));
        await ManagementResponse.WriteAsync(context, new VersionList(app, active, [.. all]));
    }

    private async Task RollBackAsync(HttpContext context)
    {
        var app = AppOf(context);
        var wanted = context.Request.Query["version"].ToString();
        // The audit log needs the outcome even if the caller disconnects.
        var hash = await node.Apps.RollBackAsync(
            app,
            wanted.Length > 0 ? wanted : null,
            CancellationToken.None
        );
        Log.RolledBack(logger, app, hash);
        await ManagementResponse.WriteAsync(context, new DeploymentInfo(app, hash));
    }

    private async Task RemoveAsync(HttpContext context)
    {
        var (app, query) = (AppOf(context), context.Request.Query);
        var deletes = false;
        if (
            query.Count > 1
            || (query.Count == 1 && !bool.TryParse(query["deleteData"], out deletes))
        )
        {
            await ProblemWriter.WriteAsync(
                context,
                StatusTable.BadRequest,
                $"App '{app}' was not removed: expected no query, 'deleteData=true' or 'deleteData=false'."
            );
        }
        else if (
            await node.Apps.RemoveAsync(
                app,
                deletes ? AppDataPolicy.Delete : AppDataPolicy.Keep,
                CancellationToken.None
            )
        )
        {
            await ManagementResponse.WriteAsync(context, new RemovalResult(app, deletes));
        }
        else
        {
            await RejectUnknownAsync(context, app);
        }
    }

    private async Task ListRemovedAsync(HttpContext context)
    {
        var apps = (await node.Apps.ListAsync(context.RequestAborted))
            .Where(app => app.State is AppState.Removing or AppState.Removed)
            .Select(app => new RemovedApp(app.Name, app.State == AppState.Removing));
        await ManagementResponse.WriteAsync(context, new RemovedAppList([.. apps]));
    }

    private static string AppOf(HttpContext context) => (string)context.Request.RouteValues["app"]!;

    private static Task RejectUnknownAsync(HttpContext context, string app) =>
        ProblemWriter.WriteAsync(context, StatusTable.NotFound, $"There is no app '{app}'.");
}
