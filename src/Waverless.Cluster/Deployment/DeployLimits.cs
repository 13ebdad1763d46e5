namespace Waverless.Cluster.Deployment;

/// <summary>Limits and timeouts of deployments to a cluster.</summary>
internal static class DeployLimits
{
    /// <summary>
    /// Maximum number of versions that are stored per app, including the active one.
    /// </summary>
    public const int VersionsMax = 5;

    /// <summary>Maximum time for all nodes to complete one phase of a deployment.</summary>
    public static readonly TimeSpan PhaseTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Time for which the acknowledgements of nodes are stored.</summary>
    public static readonly TimeSpan AckLifetime = TimeSpan.FromHours(1);

    /// <summary>
    /// Time after which an unfinished deployment counts as abandoned, because its node has probably
    /// failed.
    /// </summary>
    public static readonly TimeSpan UploadLifetime = TimeSpan.FromMinutes(15);

    /// <summary>Delay before the next attempt to read the catalog after a failure.</summary>
    public static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// Maximum delay before the next attempt to activate a version after a failure.
    /// </summary>
    public static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(30);
}
