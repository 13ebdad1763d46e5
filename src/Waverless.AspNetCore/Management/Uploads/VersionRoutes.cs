using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.AspNetCore.Problems;
using Waverless.Hosting;
using Waverless.Hosting.Api;

namespace Waverless.AspNetCore.Management;

/// <summary>Routes to list the stored versions of an app and to roll back to one of them.</summary>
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
            guard.Protect(StoreFailures.HandleErrors(RollBackAsync), ManagementRole.Deploy)
        );
    }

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
        var versions = await node.Versions.ListAsync(app, context.RequestAborted);
        if (versions.Count == 0)
        {
            await RejectUnknownAsync(context, app);
            return;
        }

        var target =
            wanted.Length > 0
                ? versions.FirstOrDefault(version => version.Hash == wanted)
                : versions.FirstOrDefault(version => !version.IsActive);
        if (target is null)
        {
            var kept = string.Join(", ", versions.Select(version => version.Hash));
            var what = wanted.Length > 0 ? $"The version '{wanted}'" : "An earlier version";
            var detail = $"{what} of '{app}' is not available; expected one of: {kept}.";
            await ProblemWriter.WriteAsync(context, StatusTable.VersionNotKept, detail);
            return;
        }

        await SwitchAsync(context, app, target);
    }

    private async Task SwitchAsync(HttpContext context, string app, StoredVersion target)
    {
        try
        {
            // Complete the switch even if the caller disconnects.
            await node.Versions.SwitchAsync(app, target, CancellationToken.None);
        }
        catch (Cluster.Deployment.DeployException refused)
        {
            await ProblemWriter.WriteAsync(context, StatusTable.NotSwitched, refused.Message);
            return;
        }
        catch (AppRejectedException rejection)
        {
            await ProblemWriter.WriteAsync(context, Problem.From(rejection));
            return;
        }

        Log.RolledBack(logger, app, target.Hash);
        await ManagementResponse.WriteAsync(context, new DeploymentInfo(app, target.Hash));
    }

    private static string AppOf(HttpContext context) => (string)context.Request.RouteValues["app"]!;

    private static Task RejectUnknownAsync(HttpContext context, string app) =>
        ProblemWriter.WriteAsync(context, StatusTable.NotFound, $"There is no app '{app}'.");
}
