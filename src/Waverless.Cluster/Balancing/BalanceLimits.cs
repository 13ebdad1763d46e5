namespace Waverless.Cluster.Balancing;

/// <summary>
/// Thresholds of the placement by load. A load is an average number of running functions.
/// </summary>
internal static class BalanceLimits
{
    /// <summary>Number of consecutive measurements that must all justify a move.</summary>
    public const int Samples = 6;

    /// <summary>Maximum number of shards that one decision moves.</summary>
    public const int MovesMax = 16;

    /// <summary>Maximum number of pairs of shards whose messages a node reports.</summary>
    public const int LinksMax = 128;

    /// <summary>Size of the largest shard that moves. A shard is unavailable while it loads.</summary>
    public const long ShardBytesMax = 512 * 1024 * 1024;

    /// <summary>Load below which a node gives no shards away.</summary>
    public const double BusyLoad = 0.5;

    /// <summary>Load up to which a node receives linked shards regardless of its share.</summary>
    public const double LightLoad = 1;

    /// <summary>Load below which a node keeps linked shards together regardless of its share.</summary>
    public const double HeavyLoad = 2;

    /// <summary>Multiple of its share above which a node starts to give shards away.</summary>
    public const double StartRatio = 1.15;

    /// <summary>Multiple of its share up to which a node receives linked shards.</summary>
    public const double LinkRatio = 1.1;

    /// <summary>Multiple of its share at which a node stops giving shards away.</summary>
    public const double StopRatio = 1.03;

    /// <summary>Fraction by which a decision must reduce a node's load.</summary>
    public const double GainMin = 0.05;

    /// <summary>Messages per second from which two shards can be linked.</summary>
    public const double LinkRateMin = 10;

    /// <summary>Fraction of one shard's messages that a link must carry.</summary>
    public const double LinkShareMin = 0.4;

    /// <summary>Time after its first move during which a shard stays on its node.</summary>
    public static readonly TimeSpan RestDelay = TimeSpan.FromMinutes(5);

    /// <summary>Longest pause between decisions, and between the moves of one shard.</summary>
    public static readonly TimeSpan BackoffMax = TimeSpan.FromHours(1);
}
