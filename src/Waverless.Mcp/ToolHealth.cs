using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;
using ModelContextProtocol.Server;
using Waverless.AspNetCore.Users;
using Waverless.Invocations;

namespace Waverless.Mcp;

/// <summary>Reports the functions that are declared as tools, but cannot be served.</summary>
internal sealed class ToolHealth(
    FunctionCatalog catalog,
    IOptions<McpServerOptions> server,
    EndpointDataSource? routes = null
) : IHealthCheck
{
    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromMilliseconds(100);

    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context,
        CancellationToken cancellationToken = default
    )
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(ReadyTimeout);
        try
        {
            var tools = FunctionTool.ByName(await catalog.ListAsync(timeout.Token));
            var problems = tools
                .Select(named => FunctionTool.FindProblem(named, server.Value))
                .OfType<string>()
                .ToList();
            if (
                tools.Count > 0
                && routes?.Endpoints is [_, ..] endpoints
                && !endpoints.Any(ToolEndpoints.IsServer)
            )
            {
                problems.Add($"No endpoint serves the tool '{tools.First().Key}'. Call MapMcp().");
            }

            return problems is []
                ? HealthCheckResult.Healthy()
                : HealthCheckResult.Degraded(string.Join(' ', problems));
        }
        catch (InvocationRefusedException refused)
        {
            return HealthCheckResult.Degraded(refused.Message);
        }
    }
}
