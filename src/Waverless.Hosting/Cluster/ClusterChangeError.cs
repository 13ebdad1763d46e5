namespace Waverless.Hosting.Cluster;

/// <summary>Reason why a node could not join or leave a cluster.</summary>
public enum ClusterChangeError
{
    /// <summary>The host is a single node: its configuration does not specify a cluster.</summary>
    NotClustered,

    /// <summary>The cluster has no node with the given id.</summary>
    UnknownNode,

    /// <summary>
    /// The node holds the cluster's metadata, which cannot move. The node stays in service.
    /// </summary>
    HoldsMetadata,

    /// <summary>
    /// No other worker in service can take over the node's partitions. The node stays in service.
    /// </summary>
    LastWorker,

    /// <summary>
    /// The node is offline and still owns partitions. Start the node, then try again.
    /// </summary>
    NodeAway,

    /// <summary>The node was restarted while it was leaving. It is in service again.</summary>
    Restarted,

    /// <summary>
    /// The host does not have the private key of the cluster's authority, so it cannot create join
    /// tokens. Ask a node that has the key.
    /// </summary>
    NoAuthority,

    /// <summary>
    /// The host cannot listen on the port through which new nodes join. Configure a free port.
    /// </summary>
    JoinPortTaken,

    /// <summary>The cluster already stores 1,000 join tokens. Wait until some expire.</summary>
    TooManyTokens,

    /// <summary>
    /// The cluster's metadata is unavailable. The requested change may have started.
    /// </summary>
    Unavailable,
}
