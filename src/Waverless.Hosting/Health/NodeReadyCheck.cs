using Microsoft.Extensions.Diagnostics.HealthChecks;
using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Hosting.Cluster;
using Waverless.Nodes;

namespace Waverless.Hosting.Health;

/// <summary>
/// Readiness check. Healthy if the node serves calls and its store accepts writes.
/// </summary>
internal sealed class NodeReadyCheck(
    Node node,
    ClusterSetup cluster,
    StoreHealth store,
    AppProblems apps,
    IEnumerable<AppReference> references,
    DesignTime? designTime = null
) : IHealthCheck
{
    /// <summary>Maximum number of functions or tasks that a message names.</summary>
    private const int NamedMax = 10;

    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context,
        CancellationToken cancellationToken = default
    ) =>
        Task.FromResult(
            !node.IsReady ? HealthCheckResult.Unhealthy("The node is starting or stopping.")
            : designTime is not null ? HealthCheckResult.Unhealthy(DesignTime.Refusal)
            : store.Problem is { } problem ? HealthCheckResult.Unhealthy(problem)
            : node.Cluster
                is { DataAlert: null or { IsStandby: true }, Leases.Preloading.IsStarting: true }
                ? HealthCheckResult.Unhealthy(
                    "The node is loading the partitions that it will own."
                )
            : node.Cluster?.DataAlert is { } concern ? Of(concern)
            : apps.All is { Count: > 0 } missing ? Of(missing)
            : node.Health.Failing is { Count: > 0 } failing
                ? HealthCheckResult.Degraded(
                    string.Join(" ", failing.Take(NamedMax).Select(work => work.Text))
                )
            : node.Layouts.Changes.FirstOrDefault(change => change.IsBlocking) is { } change
                ? HealthCheckResult.Degraded(change.Text)
            : node.Triggers.ArePaused
                ? HealthCheckResult.Degraded(
                    "Triggers are paused. Calls are served, but events wait until the triggers "
                        + "are resumed."
                )
            : node.Foundation.Rules.PausedImports.Take(NamedMax).ToList() is [_, ..] imported
                ? HealthCheckResult.Degraded(
                    $"Paused after an import: {string.Join(", ", imported)}. Check the waiting work, "
                        + "and run 'waverless flow resume'."
                )
            : node.Events.Keeper.Suspended.Functions is { Count: > 0 } suspended
                ? HealthCheckResult.Degraded(
                    $"Suspended functions: {string.Join(", ", suspended.Take(NamedMax))}. The "
                        + "dead letters of their apps have reached the size limit. Replay or "
                        + "drop some dead letters."
                )
            : node.Events.Awaited.Functions is { Count: > 0 } awaited
                ? HealthCheckResult.Degraded(
                    "Events are waiting for functions that no running host has: "
                        + $"{string.Join(", ", awaited.Take(NamedMax))}. They become dead letters "
                        + $"after {node.Events.Awaited.Timeout} ('Waverless:MissingFunctionTimeout')."
                )
            : (FindUnmatchedAffinities() ?? node.Cluster?.Apps?.FindSharedShard()) is { } placement
                ? HealthCheckResult.Degraded(placement)
            : node.Missing.Functions is { Count: > 0 } gone
                ? HealthCheckResult.Degraded(
                    "Timers or events are waiting for functions that do not exist: "
                        + $"{string.Join(", ", gone.Take(NamedMax))}."
                )
            : node.Clock.Problem is { } clock ? HealthCheckResult.Degraded(clock)
            : references.FirstOrDefault(one => !IsDeployed(one.App)) is { } unknown
                ? HealthCheckResult.Degraded(
                    $"{unknown.Method} names the app '{unknown.App}', which no host has. Correct the name, "
                        + "or deploy the app."
                )
            : cluster.Expiry is { } expiry ? HealthCheckResult.Degraded(expiry)
            : FailingFunction.DescribeAll(node) is { } functions
                ? HealthCheckResult.Degraded(functions)
            : HealthCheckResult.Healthy()
        );

    /// <summary>
    /// Maps a problem with the node's data to a health status. Waiting for other nodes counts only
    /// as degraded, because an orchestrator might not start or stop them until this node is ready.
    /// </summary>
    private static HealthCheckResult Of(DataAlert concern) =>
        concern.Code == DataAlert.NodesAwaited || concern.IsStandby
            ? HealthCheckResult.Degraded(concern.Text)
            : HealthCheckResult.Unhealthy(concern.Text);

    /// <summary>
    /// Returns the health status for a node that could not load some apps. The node is unhealthy if
    /// it serves no app at all, and degraded otherwise.
    /// </summary>
    private HealthCheckResult Of(IReadOnlyList<KeyValuePair<string, string>> missing) =>
        node.Catalog.Current.Apps.Count == 0
            ? HealthCheckResult.Unhealthy(AppsCheck.Describe(missing))
            : HealthCheckResult.Degraded(AppsCheck.Describe(missing));

    private string? FindUnmatchedAffinities() =>
        node.Cluster?.FindUnmatchedAffinities(node.Catalog.Current).Take(NamedMax).ToList()
            is [_, ..] reasons
            ? $"{string.Join(" ", reasons)} Events wait until a worker matches. Start such a worker, or "
                + "change 'affinity'."
            : null;

    private bool IsDeployed(string app) =>
        node.Catalog.Current.Apps.ContainsKey(app)
        || node.Cluster?.Apps?.OtherVersionsOf(app, version: "").Any() == true;
}
