namespace Waverless.Cluster.Moves;

/// <summary>Keys of the cluster metadata that are used to move shards between nodes.</summary>
internal static class MoveKeys
{
    /// <summary>Key of the placement map, which contains the owner of each shard.</summary>
    public const string Map = "map";

    /// <summary>
    /// Key of a marker that identifies the cluster's original metadata. The marker is written only
    /// when the cluster is created, so it is missing if the nodes have restored lost metadata.
    /// </summary>
    public const string Founded = "founded";

    public const string MemberPrefix = "member/";

    /// <summary>
    /// Returns the key of a node's member record. The record contains the node's properties and
    /// whether the node is in service.
    /// </summary>
    public static string MemberOf(NodeId node) => MemberPrefix + node;

    /// <summary>
    /// Returns the key of a node's registration. A node registers when it starts watching the
    /// placement map.
    /// </summary>
    /// <remarks>
    /// The registration acts as a fence: a shard move can commit only if the registrations of its
    /// source and target nodes are unchanged since the copy finished. To abort a move that has
    /// finished copying but has not yet committed, a node registers again. The node can then safely
    /// delete the partitions of the move.
    /// </remarks>
    public static string RegistrationOf(NodeId node) => "greeting/" + node;
}
