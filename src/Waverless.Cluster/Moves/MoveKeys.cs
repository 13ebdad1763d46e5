namespace Waverless.Cluster.Moves;

/// <summary>Keys in the cluster's metadata that moves use.</summary>
internal static class MoveKeys
{
    /// <summary>Key of the map, which contains the owner of each shard.</summary>
    public const string Map = "map";

    /// <summary>
    /// Key that exists if the metadata was created together with the cluster. The key is missing if
    /// the map was lost and the nodes restored the map.
    /// </summary>
    public const string Founded = "founded";

    public const string MemberPrefix = "member/";

    /// <summary>
    /// Returns the key of a node's record, which contains its properties and whether it is in
    /// service.
    /// </summary>
    public static string MemberOf(NodeId node) => MemberPrefix + node;

    /// <summary>
    /// Returns the key of a node's registration. A move to or from the node succeeds only if this key
    /// has not changed during the move. The node writes the key when it starts to follow the map, and
    /// before it deletes partitions that an unfinished move could still assign to the node.
    /// </summary>
    public static string GreetingOf(NodeId node) => "greeting/" + node;
}
