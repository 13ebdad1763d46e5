namespace Waverless.Cluster;

/// <summary>The reason why a node of a cluster does not serve all of its data.</summary>
/// <param name="Code">The reason as a code, for programs.</param>
/// <param name="Text">A description of the problem and its solution.</param>
internal sealed record DataAlert(string Code, string Text)
{
    /// <summary>
    /// Code for a cluster that has not assigned its data to nodes yet, because it is waiting for
    /// nodes to start.
    /// </summary>
    public const string NodesAwaited = "nodes_awaited";

    /// <summary>Code for a node that reaches the database of its cluster but not the other nodes.</summary>
    public const string PeerUnreachable = "peer_unreachable";

    /// <summary>Code for a node that cannot reach the database of its cluster.</summary>
    public const string DatabaseUnreachable = "database_unreachable";

    /// <summary>Code for a node that another process with the same id has replaced.</summary>
    public const string NodeReplaced = "node_replaced";

    /// <summary>Whether the node accepts requests, because it can replace the unreachable node.</summary>
    public bool IsStandby { get; init; }

    /// <summary>
    /// The problem of a node whose database was replaced with a backup while it was running.
    /// </summary>
    public static DataAlert Restored { get; } =
        new(
            "database_restored",
            "The database was restored from a backup while this host was running. The host serves no "
                + "data. Restart it."
        );

    /// <summary>The problem of a node whose tables were emptied or dropped while it was running.</summary>
    public static DataAlert TablesLost { get; } =
        new(
            "tables_lost",
            "The tables of Waverless (with UsePostgres, the 'wv_' tables) were emptied or dropped while this "
                + "host was running, so the host serves no data. "
                + "Restart it, after a restore if you need the data. Exclude these tables "
                + "when you reset the database, and recreate it only before the first use of Waverless. In "
                + "tests, call AddWaverlessIntegrationTesting() and the test host's ResetAsync()."
        );

    /// <summary>Returns the problem of a node whose id belongs to another host of its database.</summary>
    public static DataAlert IdTaken(NodeId node) =>
        new(
            NodeReplaced,
            $"Another host has the node id {node} and has replaced this one. This host serves no "
                + "data. Restart it, so that it gets a new id."
        );

    /// <summary>
    /// Returns the problem to report when a newer process with the same node id has replaced this
    /// process.
    /// </summary>
    public static DataAlert Replaced(NodeId node) =>
        new(
            NodeReplaced,
            $"Another process with the node id {node} was started later and has replaced this one. "
                + "This process serves no data. Stop it, or give it another node id."
        );
}

internal static class DataAlerts
{
    /// <summary>
    /// Returns the reason why a node does not serve all of its data, or null if the node serves all
    /// of it.
    /// </summary>
    public static DataAlert? Of(ClusterMember member)
    {
        if (member.Leases is { } leases)
        {
            return leases.Eviction ?? leases.Alert;
        }

        if (member.Members.IsReplaced)
        {
            return DataAlert.Replaced(member.Self);
        }

        if (member.Moves is not { } moves)
        {
            return null;
        }

        var follower = moves.Follower;
        if (follower.Loss is { } loss)
        {
            return new(loss.Code, loss.Text);
        }

        return follower.Awaited is { IsEmpty: false } awaited
            ? new(
                DataAlert.NodesAwaited,
                "The cluster is waiting for the first start of nodes "
                    + $"{string.Join(", ", awaited)}, because they may have data. Start them, or set "
                    + "'Waverless:AcceptDataLoss' to true to continue without them."
            )
            : null;
    }
}
