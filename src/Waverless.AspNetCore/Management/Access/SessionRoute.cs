using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Waverless.Hosting.Views;

namespace Waverless.AspNetCore.Management;

/// <summary>
/// Returns the caller's name and role, so that the dashboard can offer only permitted actions.
/// </summary>
internal sealed class SessionRoute(NodeAccess node)
{
    private static readonly string[] Get = [HttpMethods.Get];

    public void Map(IEndpointRouteBuilder routes, ManagementGuard guard) =>
        routes.MapMethods(ApiPath.Root + "session", Get, guard.Protect(HandleAsync));

    private Task HandleAsync(HttpContext context)
    {
        var caller = Caller.Of(context);
        return ManagementResponse.WriteAsync(
            context,
            json =>
            {
                json.WriteString("name", caller.Name);
                json.WriteString("role", caller.Role.ToString().ToLowerInvariant());
                json.WriteNumber("node", node.Id.Value);
                json.WriteString("version", NodeDetails.Version);
                json.WriteBoolean("clustered", node.Cluster is not null);
            }
        );
    }
}
