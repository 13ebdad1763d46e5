using Waverless.Concurrency;

namespace Waverless.Cluster.Routing;

/// <summary>Limits of a request to the owner of a partition.</summary>
internal static class OwnerRequestLimits
{
    /// <summary>
    /// Maximum number of attempts. A request is repeated only if it cannot have had an effect.
    /// </summary>
    public const int TriesMax = 7;

    /// <summary>Delay before the second attempt. It doubles for each further attempt.</summary>
    public static readonly TimeSpan InitialRetryDelay = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// Delays between attempts. They have a maximum, because a wait for a new owner restarts the attempts.
    /// </summary>
    public static readonly Backoff RetryDelays = new(
        InitialRetryDelay,
        InitialRetryDelay * (1 << (TriesMax - 2))
    );

    /// <summary>Delay between attempts while waiting for the new owner.</summary>
    public static readonly TimeSpan TakeoverRetryDelay = TimeSpan.FromMilliseconds(100);
}
