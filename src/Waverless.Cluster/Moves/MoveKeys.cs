namespace Waverless.Cluster.Moves;

/// <summary>Keys of the cluster metadata that are used to move shards between nodes.</summary>
internal static class MoveKeys
{
    /// <summary>Key of the placement map, which contains the owner of each shard.</summary>
    public const string Map = "map";

    /// <summary>
    /// Key that is written together with the first placement map of a new cluster. The key is missing
    /// if the metadata was lost and the nodes have restored the placement map.
    /// </summary>
    public const string Founded = "founded";

    public const string MemberPrefix = "member/";

    /// <summary>
    /// Returns the key of a node's record, which contains its properties and whether it is in
    /// service.
    /// </summary>
    public static string MemberOf(NodeId node) => MemberPrefix + node;

    /// <summary>
    /// Returns the key of a node's registration. A node writes its registration when it starts to
    /// watch the placement map. Writing the registration also makes all unfinished shard moves to or
    /// from the node fail. The node therefore writes the registration again before it deletes
    /// partitions that are part of an unfinished move.
    /// </summary>
    public static string GreetingOf(NodeId node) => "greeting/" + node;
}
