using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Waverless.Apps.Reading;
using Waverless.AspNetCore.Problems;
using Waverless.Cluster;
using Waverless.Hosting.Api;
using Waverless.Hosting.Cluster;
using Waverless.Hosting.Joining;

namespace Waverless.AspNetCore.Management;

/// <summary>
/// Routes to remove nodes from the cluster and to create join tokens for new ones.
/// </summary>
internal sealed class NodeChangeRoutes(NodeAccess node)
{
    private const string Path = "/_waverless/api/v1/cluster/";
    private static readonly string[] Post = [HttpMethods.Post];

    public void Map(IEndpointRouteBuilder routes, ManagementGuard guard)
    {
        void Route(string path, Func<HttpContext, Task> endpoint, ManagementRole role) =>
            routes.MapMethods(Path + path, Post, guard.Protect(HandleErrors(endpoint), role));

        Route("leave", LeaveAsync, ManagementRole.Operate);
        Route("tokens", InviteAsync, ManagementRole.Deploy);
    }

    private static RequestDelegate HandleErrors(Func<HttpContext, Task> endpoint) =>
        async context =>
        {
            try
            {
                await endpoint(context);
            }
            catch (ClusterChangeException refused)
            {
                var kind = StatusTable.Of(refused.Error);
                await ProblemWriter.WriteAsync(context, kind, refused.Message);
            }
            catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
            {
                // The caller has disconnected, so there is no response. An operation that has
                // started continues.
            }
        };

    private async Task LeaveAsync(HttpContext context)
    {
        var text = context.Request.Query["node"].ToString();
        NodeId? leaving = null;
        if (text.Length > 0)
        {
            if (
                !uint.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var id)
                || id == 0
            )
            {
                var detail =
                    $"'node' is '{text}'; expected a node id, which is a positive integer.";
                await ProblemWriter.WriteAsync(context, StatusTable.BadRequest, detail);
                return;
            }

            leaving = new NodeId(id);
        }

        await node.Nodes.LeaveAsync(leaving, context.RequestAborted);
        await ManagementResponse.WriteAsync(
            context,
            new LeaveResult((leaving ?? node.Cluster!.Self).Value, "left")
        );
    }

    private async Task InviteAsync(HttpContext context)
    {
        var text = context.Request.Query["lifetime"].ToString();
        TimeSpan? lifetime = null;
        if (text.Length > 0)
        {
            if (
                (DurationSyntax.Parse(text) ?? DurationSyntax.ParseAsTimeSpan(text))
                    is not { } parsed
                || parsed <= TimeSpan.Zero
                || parsed > JoinCoordinator.LifetimeMax
            )
            {
                var detail =
                    $"'lifetime' is '{text}'; expected a duration of up to 7 days, such as 01:30:00.";
                await ProblemWriter.WriteAsync(context, StatusTable.BadRequest, detail);
                return;
            }

            lifetime = parsed;
        }

        var invitation = await node.Nodes.InviteAsync(lifetime, context.RequestAborted);
        await ManagementResponse.WriteAsync(
            context,
            new JoinTokenInfo(
                invitation.Token,
                invitation.Address,
                invitation.Node.Value,
                invitation.ExpiresAt
            )
        );
    }
}
