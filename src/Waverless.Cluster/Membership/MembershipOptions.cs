namespace Waverless.Cluster.Membership;

/// <summary>
/// Intervals and limits of the membership protocol. The defaults are suitable for a LAN.
/// </summary>
internal sealed record MembershipOptions
{
    public ClusterDeadlines Deadlines { get; init; } = ClusterDeadlines.Default;

    /// <summary>Interval between probes of other nodes.</summary>
    public TimeSpan ProbePeriod { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// Time that a probe waits for a response before other nodes are asked to probe the same node.
    /// </summary>
    public TimeSpan ProbeTimeout { get; init; } = TimeSpan.FromMilliseconds(300);

    /// <summary>Total time that a probe waits before the node is suspected.</summary>
    public TimeSpan ProbeDeadline => Deadlines.MemberProbeTimeout;

    /// <summary>Number of nodes that are asked for an indirect probe.</summary>
    public int IndirectProbes { get; init; } = 3;

    /// <summary>
    /// Minimum time that a node stays suspected before it is declared failed. The timeout drops to
    /// this minimum when <see cref="SuspicionConfirmations"/> other nodes confirm the suspicion.
    /// </summary>
    public TimeSpan MinSuspicionTimeout => Deadlines.MinSuspicionTimeout;

    /// <summary>
    /// Time that a node stays suspected before it is declared failed, if no other node confirms the
    /// suspicion. The time is longer in clusters of more than 50 nodes.
    /// </summary>
    public TimeSpan MaxSuspicionTimeout => Deadlines.MaxSuspicionTimeout;

    /// <summary>
    /// Number of other nodes that must also suspect a node for <see cref="MinSuspicionTimeout"/> to apply.
    /// </summary>
    public int SuspicionConfirmations { get; init; } = 3;

    /// <summary>
    /// Interval between gossip messages, which carry membership updates. Probes carry updates too.
    /// </summary>
    public TimeSpan GossipPeriod { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Number of nodes to which updates are sent in each <see cref="GossipPeriod"/>.</summary>
    public int GossipFanOut { get; init; } = 3;

    /// <summary>
    /// Controls how many times an update is sent: <c>RetransmitFactor * ceil(log10(nodes + 1))</c>.
    /// For example, a factor of 4 in a cluster of 20 nodes sends each update 8 times.
    /// </summary>
    public int RetransmitFactor { get; init; } = 4;

    /// <summary>Number of times that a received load report is forwarded.</summary>
    public int LoadRetransmits { get; init; } = 3;

    /// <summary>Maximum size in bytes of the updates in one message.</summary>
    public int UpdateBytesMax { get; init; } = 1_400;

    /// <summary>Maximum size in bytes of the load reports in one message.</summary>
    public int LoadBytesMax { get; init; } = 2_048;

    /// <summary>Size in bytes above which a member list is split into several messages.</summary>
    public int ExchangeBytesMax { get; init; } = 64 * 1024;

    /// <summary>
    /// Interval at which a node exchanges its complete member list with a random member.
    /// </summary>
    public TimeSpan ExchangePeriod { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// Interval between attempts to contact failed nodes and seed nodes that have not responded yet.
    /// These attempts let new nodes join and heal network partitions.
    /// </summary>
    public TimeSpan ReconnectPeriod { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Time after which nodes that are down or have left are removed from the view. Seeds are never
    /// removed.
    /// </summary>
    public TimeSpan DepartedRetention { get; init; } = TimeSpan.FromHours(24);

    /// <summary>Maximum number of nodes in a view. Further nodes are ignored and counted.</summary>
    public int MembersMax { get; init; } = 4_096;

    /// <summary>
    /// Maximum number of unsent messages to one node. Further messages are dropped.
    /// </summary>
    public int PostsMax { get; init; } = 16;

    /// <summary>Timeout for announcing that the node leaves.</summary>
    public TimeSpan LeaveTimeout { get; init; } = TimeSpan.FromSeconds(1);
}
