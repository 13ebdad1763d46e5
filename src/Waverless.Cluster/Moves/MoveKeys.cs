namespace Waverless.Cluster.Moves;

/// <summary>Keys of the cluster metadata that are used to move shards between nodes.</summary>
internal static class MoveKeys
{
    /// <summary>Key of the placement map, which contains the owner of each shard.</summary>
    public const string Map = "map";

    /// <summary>
    /// Key that marks the metadata as created together with the cluster. The key is missing if the
    /// nodes restored the placement map after the metadata was lost.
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
    /// A shard move fails if its source or target node registers again. A node therefore registers
    /// again to abort an unfinished move before it deletes that move's partitions.
    /// </remarks>
    public static string RegistrationOf(NodeId node) => "greeting/" + node;
}
