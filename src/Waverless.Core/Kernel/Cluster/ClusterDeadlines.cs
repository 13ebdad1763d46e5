namespace Waverless.Cluster;

/// <summary>The times after which a node stops waiting for another node or for the database.</summary>
/// <remarks>
/// Nodes may have different scales, and earlier releases have none. The scale therefore only extends how
/// long a node waits, and never how long the node trusts its lease.
/// </remarks>
/// <param name="Scale">The value of <c>Waverless:DeadlineScale</c>. At least 1.</param>
internal sealed record ClusterDeadlines(int Scale)
{
    public const int ScaleMax = 30;

    /// <summary>Last sentence of the warnings that a slow machine causes.</summary>
    public const string Advice = "If the machines are slow, raise 'Waverless:DeadlineScale'.";

    /// <summary>
    /// Duration of a lease, from the time at which its renewal was sent. It is shorter than the
    /// <see cref="LossDelay"/> of every scale, because a node with scale 1 can join at any time.
    /// </summary>
    public static readonly TimeSpan LeaseValidity = TimeSpan.FromSeconds(5);

    public static ClusterDeadlines Default { get; } = new(1);

    /// <summary>Time after the last renewal until which reads wait for the next renewal.</summary>
    public TimeSpan LeaseTimeout => LeaseValidity * Scale;

    /// <summary>Time from seeing the last renewal of another node until removing that node.</summary>
    public TimeSpan LossDelay => Seconds(6);

    /// <summary>Time without a renewal after which a node is assigned no new shards.</summary>
    public TimeSpan SuspectTimeout => Seconds(3);

    /// <summary>Timeout of a renewal, and of each other database operation of the renewal loop.</summary>
    public TimeSpan LeaseStepTimeout => Seconds(2);

    /// <summary>Maximum time that a starting node waits for the shards that it owns.</summary>
    public TimeSpan StartTimeout => Seconds(30);

    /// <summary>Maximum time that a request waits for a failed node's partition to get a new owner.</summary>
    public TimeSpan TakeoverTimeout => LossDelay * 2;

    /// <summary>Default time without data after which a connection between nodes is closed.</summary>
    public TimeSpan PeerTimeout => Seconds(2);

    /// <summary>Maximum time for opening a connection to a node or to the database.</summary>
    public TimeSpan HandshakeTimeout => Seconds(3);

    /// <summary>Total time for all attempts of a request while its node cannot be reached.</summary>
    public TimeSpan ReachTimeout => Seconds(1.5);

    /// <summary>
    /// Time that one attempt waits for a connection. It is shorter than <see cref="ReachTimeout"/>, so that
    /// a call that can also run on another node does not keep waiting for an unresponsive node.
    /// </summary>
    public TimeSpan ConnectTimeout => Seconds(0.5);

    /// <summary>Timeout of a check of the connection to a registered node.</summary>
    public TimeSpan ProbeTimeout => Seconds(2);

    /// <summary>Total time that a probe of the membership protocol waits until it suspects a node.</summary>
    public TimeSpan MemberProbeTimeout => Seconds(0.8);

    /// <summary>Time after which a suspected node counts as failed, if other nodes suspect it too.</summary>
    public TimeSpan MinSuspicionTimeout => Seconds(1.5);

    /// <summary>Time after which a suspected node counts as failed, if no other node suspects it.</summary>
    public TimeSpan MaxSuspicionTimeout => Seconds(2.8);

    /// <summary>Timeout of one short request to a node or to the database.</summary>
    public TimeSpan RequestTimeout => Seconds(5);

    /// <summary>Timeout of one request of a move, and of a read or commit that waits for a move.</summary>
    public TimeSpan MoveTimeout => Seconds(10);

    /// <summary>Time after which an import of shards without progress is discarded.</summary>
    public TimeSpan ImportIdleTimeout => MoveTimeout * 3;

    /// <summary>Time without a response to a commit after which the node looks up its outcome.</summary>
    public TimeSpan CommitTimeout => Seconds(3);

    /// <summary>Time after which the outcome of a commit is reported as unknown.</summary>
    public TimeSpan ResolveTimeout => Seconds(15);

    /// <summary>Timeout of a short statement for which no shorter limit is needed.</summary>
    public TimeSpan ControlTimeout => Seconds(15);

    /// <summary>Idle time after which the database aborts a transaction that blocks other nodes.</summary>
    public TimeSpan IdleLockTimeout => Seconds(5);

    /// <summary>Returns the time to add to a timeout for sending bytes over a network of 256 KiB/s.</summary>
    public static TimeSpan TimeToSend(int bytes) => TimeSpan.FromSeconds(bytes / (256 * 1024));

    private TimeSpan Seconds(double seconds) => TimeSpan.FromSeconds(seconds) * Scale;
}
