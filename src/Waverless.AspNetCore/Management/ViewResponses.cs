using Microsoft.AspNetCore.Http;
using Waverless.AspNetCore.Functions;
using Waverless.AspNetCore.Problems;
using Waverless.Cluster.Views;
using Waverless.Hosting.Views;

namespace Waverless.AspNetCore.Management;

/// <summary>
/// Converts requests to view queries, and the results of views to HTTP responses.
/// </summary>
internal static class ViewResponses
{
    /// <summary>
    /// Returns the query of a request. Values of a repeated parameter are joined.
    /// </summary>
    public static ViewQuery QueryOf(HttpContext context) =>
        new(
            context
                .Request.Query.Where(item => !TenantParameter.IsApplied(item.Key))
                .Select(item => KeyValuePair.Create(item.Key, $"{item.Value}"))
        );

    /// <summary>
    /// Returns whether the query has at least one filter with a value. A script with an empty
    /// variable sends <c>app=</c>, which must not select everything.
    /// </summary>
    public static bool HasFilter(ViewQuery query) =>
        TenantRows.Selected is not null
        || query.Arguments.Any(item =>
            item.Value.Length > 0 && item.Key is not ("limit" or "after" or NodeViews.NodeArgument)
        );

    public static Task WriteAsync(HttpContext context, in ViewResponse response)
    {
        if (response.Code is not null)
        {
            return RejectAsync(context, response);
        }

        context.Response.Headers.CacheControl = "no-store";
        return ManagementResponse.WriteAsync(context, response.Json, MediaType.Json);
    }

    public static Task RejectAsync(HttpContext context, in ViewResponse response) =>
        ProblemWriter.WriteAsync(context, StatusTable.OfView(response.Code!), response.Message);
}
