using Microsoft.Extensions.Diagnostics.HealthChecks;
using Waverless.Cluster;
using Waverless.Nodes;

namespace Waverless.Hosting.Health;

/// <summary>Liveness check. Unhealthy only if the node cannot recover without a restart.</summary>
internal sealed class NodeLiveCheck(Node node) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context,
        CancellationToken cancellationToken = default
    ) =>
        Task.FromResult(
            node.Cluster?.Leases?.Eviction is { } eviction
                ? HealthCheckResult.Unhealthy(eviction.Text)
                : HealthCheckResult.Healthy()
        );
}
