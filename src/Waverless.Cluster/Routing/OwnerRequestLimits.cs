namespace Waverless.Cluster.Routing;

/// <summary>Limits of a request to the owner of a partition.</summary>
internal static class OwnerRequestLimits
{
    /// <summary>Timeout of one attempt.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Maximum number of attempts. A request is repeated only if it cannot have had an effect.
    /// </summary>
    public const int TriesMax = 7;

    /// <summary>Delay before the second attempt. It doubles for each further attempt.</summary>
    public static readonly TimeSpan InitialRetryDelay = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// Maximum time that a request waits for a failed node's partition to get a new owner. It
    /// exceeds the time that the cluster needs to remove a failed node.
    /// </summary>
    public static readonly TimeSpan TakeoverTimeout = TimeSpan.FromSeconds(12);

    /// <summary>Delay between attempts while waiting for the new owner.</summary>
    public static readonly TimeSpan TakeoverRetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>Total time for all attempts while the partition's owner cannot be reached.</summary>
    public static readonly TimeSpan ReachTimeout = TimeSpan.FromSeconds(1.5);

    /// <summary>
    /// Timeout for one attempt to connect. It is shorter than <see cref="ReachTimeout"/>, so that a
    /// call that can also run on another node does not keep waiting for an unresponsive node.
    /// </summary>
    public static readonly TimeSpan ConnectTimeout = TimeSpan.FromMilliseconds(500);
}
