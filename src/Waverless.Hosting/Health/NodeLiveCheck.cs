using Microsoft.Extensions.Diagnostics.HealthChecks;
using Waverless.Cluster;
using Waverless.Nodes;

namespace Waverless.Hosting.Health;

/// <summary>Liveness check. Unhealthy only if the node cannot recover without a restart.</summary>
internal sealed class NodeLiveCheck(Node node, StoreHealth store) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context,
        CancellationToken cancellationToken = default
    ) =>
        Task.FromResult(
            (node.Cluster?.Leases?.Eviction?.Text ?? store.Failure) is { } reason
                ? HealthCheckResult.Unhealthy(reason)
                : HealthCheckResult.Healthy()
        );
}
