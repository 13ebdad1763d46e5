using Microsoft.AspNetCore.Http;
using Waverless.Apps;
using Waverless.AspNetCore.Problems;

namespace Waverless.AspNetCore.Management.Keys;

/// <summary>Finds the app of a route that reads or changes the app's data.</summary>
internal static class AppData
{
    /// <summary>
    /// Wraps an endpoint in a handler that waits until the node knows the partitions of the app. The handler
    /// accepts only deployed apps. This check protects the cluster's secrets, which are stored under the
    /// names of apps that are not deployed.
    /// </summary>
    public static RequestDelegate For(
        NodeAccess node,
        Func<HttpContext, DeployedApp, Task> endpoint
    ) =>
        StoreFailures.HandleErrors(async context =>
        {
            var name = (string)context.Request.RouteValues["app"]!;
            if (
                node.Catalog.Apps.TryGetValue(name, out var app)
                && await app.LayoutGate.WaitAsync(null, context.RequestAborted) is { } reason
            )
            {
                await ProblemWriter.WriteAsync(context, StatusTable.Unavailable, reason);
                return;
            }

            // The version can have changed during the wait.
            await (
                node.Catalog.Apps.TryGetValue(name, out app)
                    ? endpoint(context, app)
                    : ProblemWriter.WriteAsync(
                        context,
                        StatusTable.NotFound,
                        $"There is no app '{name}'."
                    )
            );
        });
}
