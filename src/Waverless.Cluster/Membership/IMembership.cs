namespace Waverless.Cluster.Membership;

/// <summary>The members of the cluster, as this node sees them. Thread-safe.</summary>
internal interface IMembership
{
    /// <summary>This node.</summary>
    Member Local { get; }

    /// <summary>The latest membership view. Reading this property is cheap.</summary>
    MembershipView Current { get; }

    /// <summary>
    /// Whether another process with this node's id has taken its place. This process has then left
    /// the membership and should stop.
    /// </summary>
    bool IsReplaced { get; }

    /// <summary>
    /// Raised for each change, in order, on the node's scheduler. If several changes follow each
    /// other quickly, it may be raised only for the last one.
    /// </summary>
    event Action<MembershipView>? Changed;

    /// <summary>
    /// Waits for a membership view whose epoch (version) is greater than <paramref name="after"/>.
    /// </summary>
    Task<MembershipView> NextAsync(ulong after, CancellationToken ct);

    /// <summary>Reports this node's load to the other members.</summary>
    /// <exception cref="ArgumentException">
    /// The report is larger than <see cref="LoadReport.BytesMax"/>.
    /// </exception>
    void Report(ReadOnlyMemory<byte> load);

    /// <summary>
    /// Returns the latest load report of a node since its last start, or null if there is none.
    /// </summary>
    LoadReport? LoadOf(NodeId node);

    /// <summary>
    /// Announces that this node will leave. It gets no new invocations, but remains a member.
    /// </summary>
    void BeginLeave();

    /// <summary>
    /// Leaves the cluster. Completes when other members have acknowledged the departure, or after
    /// one second.
    /// </summary>
    Task LeaveAsync(CancellationToken ct);
}
