using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Template;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Problems;

namespace Waverless.AspNetCore.Management;

/// <summary>
/// Handles requests to the management API that match no route. The response lists the allowed methods
/// if the path exists. Otherwise, the status is 404.
/// </summary>
internal static class UnmatchedRequests
{
    /// <summary>Writes the response.</summary>
    /// <param name="context">The request.</param>
    /// <param name="isView">
    /// Whether the path belongs to a view. Views accept GET but have no route of their own.
    /// </param>
    public static Task HandleAsync(HttpContext context, bool isView)
    {
        var path = context.Request.Path;
        var allowed = RoutesOf(context, path)
            .Concat(isView ? [HttpMethods.Get] : [])
            .Distinct()
            .Order(StringComparer.Ordinal)
            .ToList();
        if (allowed.Count == 0)
        {
            var nothing = $"The management API has no path '{path}'.";
            return ProblemWriter.WriteAsync(context, StatusTable.NotFound, nothing);
        }

        var methods = string.Join(", ", allowed);
        context.Response.Headers.Allow = methods;
        if (HttpMethods.IsOptions(context.Request.Method))
        {
            context.Response.StatusCode = StatusCodes.Status204NoContent;
            return Task.CompletedTask;
        }

        var detail = $"'{path}' does not support {context.Request.Method}; expected {methods}.";
        return ProblemWriter.WriteAsync(context, StatusTable.MethodNotAllowed, detail);
    }

    private static IEnumerable<string> RoutesOf(HttpContext context, PathString path) =>
        context
            .RequestServices.GetRequiredService<EndpointDataSource>()
            .Endpoints.OfType<RouteEndpoint>()
            .Where(route =>
                route.RoutePattern.RawText is { } pattern
                && ApiPath.IsManagement(pattern)
                && !pattern.Contains("**", StringComparison.Ordinal)
                && new TemplateMatcher(new RouteTemplate(route.RoutePattern), []).TryMatch(path, [])
            )
            .SelectMany(route =>
                route.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? []
            );
}
