using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Waverless.Cluster.Views;
using Waverless.Hosting.Views;

namespace Waverless.AspNetCore.Management;

/// <summary>
/// Serves views, which are named queries of the management API. The request path is the name of the
/// view, such as <c>overview/series</c>. If no view has that name, the last path segment is an item
/// id: <c>apps/shop</c> reads the view <c>apps/detail</c> with the id <c>shop</c>.
/// </summary>
internal sealed class ViewRoutes(NodeAccess node)
{
    private const string View = "view";
    private const string Detail = "/detail";
    private static readonly string[] Get = [HttpMethods.Get];

    /// <summary>Returns the path below the API. Null if the request has its own route.</summary>
    public static string? PathOf(HttpContext context) =>
        context.Request.RouteValues[View] as string;

    public void Map(IEndpointRouteBuilder routes, ManagementGuard guard)
    {
        const string all = $"{ApiPath.Root}{{**{View}}}";
        routes.MapMethods(all, Get, guard.Protect(StoreFailures.HandleErrors(HandleAsync)));
        routes.Map(
            all,
            guard.ProtectError(context =>
                UnmatchedRequests.HandleAsync(context, Find(context).Name is not null)
            )
        );
    }

    private async Task HandleAsync(HttpContext context)
    {
        var (name, id) = Find(context);
        if (name is null)
        {
            await UnmatchedRequests.HandleAsync(context, isView: false);
            return;
        }

        var query = ViewResponses.QueryOf(context);
        query = id is null ? query : query.With("id", id);
        ValueTask<ViewResponse> ReadAsync() =>
            node.Views.ReadAsync(name, query, context.RequestAborted);

        // These views read records that an import replaces.
        var response = await (
            name.Split('/') is ["timers" or "counts", ..]
                ? node.Commits.Lockouts.ReadWholeAsync(
                    query["app"] is "" ? null : query["app"],
                    TenantRows.Selected,
                    ReadAsync
                )
                : ReadAsync()
        );
        await ViewResponses.WriteAsync(context, response);
    }

    /// <summary>
    /// Extracts the view name and the optional item id from the request path. The name is null if the
    /// view does not exist.
    /// </summary>
    private (string? Name, string? Id) Find(HttpContext context)
    {
        var path = PathOf(context) ?? "";
        if (node.Views.Has(path))
        {
            return (path, null);
        }

        var slash = path.LastIndexOf('/');
        var name = slash > 0 ? path[..slash] + Detail : "";
        return node.Views.Has(name) ? (name, path[(slash + 1)..]) : (null, null);
    }
}
