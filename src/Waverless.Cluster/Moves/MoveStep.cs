namespace Waverless.Cluster.Moves;

/// <summary>
/// The steps of moving shards from a source node to a target node. Tests stop a node after each step
/// to check that no data is lost.
/// </summary>
internal enum MoveStep
{
    /// <summary>The target node has accepted the move. Nothing is copied yet.</summary>
    Begun,

    /// <summary>All data was copied once while commits continued.</summary>
    Copied,

    /// <summary>
    /// The source node rejects commits to the moving shards, but has not recorded this on disk yet.
    /// </summary>
    Closed,

    /// <summary>
    /// The source node has fenced the moving shards: it has recorded on disk that they reject
    /// commits.
    /// </summary>
    Fenced,

    /// <summary>
    /// The target node has received all data, but not yet the message that completes the import.
    /// </summary>
    Sent,

    /// <summary>
    /// The target node has checked and stored all data. The placement map is still unchanged.
    /// </summary>
    Finished,

    /// <summary>The placement map was changed. No node has read the new map yet.</summary>
    MapChanged,

    /// <summary>
    /// The source node has deleted its copy of a moved partition. The partition's shard is still
    /// fenced on that node.
    /// </summary>
    Deleted,

    /// <summary>
    /// The source node has deleted all data of a moved shard. It has also deleted the shard's fence,
    /// the record that made the shard reject commits.
    /// </summary>
    SourceUnfenced,

    /// <summary>
    /// The target node is ready to receive the shards, but has not confirmed this to the source node
    /// yet.
    /// </summary>
    ImportBegun,

    /// <summary>
    /// The target node has written a chunk of records, but has not confirmed this to the source node
    /// yet.
    /// </summary>
    ImportWritten,

    /// <summary>
    /// The target node has checked and stored all data, but has not confirmed this to the source node
    /// yet.
    /// </summary>
    ImportFinished,

    /// <summary>The new placement map is on disk. The node does not serve its new shards yet.</summary>
    Remembered,

    /// <summary>
    /// The target node has loaded the events of a shard, but does not serve the shard yet.
    /// </summary>
    EventsRead,

    /// <summary>
    /// The target node has deleted the shard's fence from its disk, if there was one. The node does
    /// not serve the shard yet.
    /// </summary>
    TargetUnfenced,

    /// <summary>The target node serves a shard, but has not started the shard's events yet.</summary>
    Opened,
}
