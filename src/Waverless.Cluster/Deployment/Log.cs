using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;

namespace Waverless.Cluster.Deployment;

[ExcludeFromCodeCoverage]
internal static partial class Log
{
    [LoggerMessage(
        1528,
        LogLevel.Warning,
        "The removal of '{App}' was missing from the cluster's metadata, and was restored. Any remaining "
            + "data is kept. To delete the data, run 'waverless remove --delete-data'."
    )]
    public static partial void RemovalRestored(ILogger logger, string app);

    [LoggerMessage(
        1527,
        LogLevel.Warning,
        "The deployment of '{App}' was missing from the cluster's metadata. Version {Hash} was restored."
    )]
    public static partial void DeploymentRestored(ILogger logger, string app, string hash);

    [LoggerMessage(
        1520,
        LogLevel.Warning,
        "The cluster's catalog is unavailable. The node will retry: {Why}"
    )]
    public static partial void CatalogUnreachable(ILogger logger, string why);

    [LoggerMessage(
        EventId = 1521,
        Message = "App '{App}' (version {Hash}) did not reach phase '{Phase}' on this node: {Why}"
    )]
    public static partial void DeploymentFailed(
        ILogger logger,
        LogLevel level,
        string app,
        string hash,
        DeployPhase phase,
        string why
    );
}
