namespace Waverless.Cluster.Moves;

/// <summary>
/// The steps of a move. Tests stop a node after each of them to check that no data is lost.
/// </summary>
internal enum MoveStep
{
    /// <summary>The target has accepted the move. Nothing is copied yet.</summary>
    Begun,

    /// <summary>All data was copied once while commits continued.</summary>
    Copied,

    /// <summary>
    /// The source rejects commits to the shards, but has not recorded this on disk yet.
    /// </summary>
    Closed,

    /// <summary>
    /// The source has recorded on disk that the shards reject commits. This record is the fence.
    /// </summary>
    Fenced,

    /// <summary>
    /// The target has received all data, but not yet the message that completes the import.
    /// </summary>
    Sent,

    /// <summary>
    /// The target has checked and stored all data. The placement map is still unchanged.
    /// </summary>
    Finished,

    /// <summary>The placement map was changed. No node has read the new map yet.</summary>
    MapChanged,

    /// <summary>
    /// The source has deleted a partition that has moved. The shard is still fenced on the source.
    /// </summary>
    Deleted,

    /// <summary>
    /// The source has deleted all data of the shard and removed the shard's fence.
    /// </summary>
    SourceUnfenced,

    /// <summary>
    /// The target expects the shards. The source has not received the response yet.
    /// </summary>
    ImportBegun,

    /// <summary>
    /// The target has written a chunk. The source has not received the response yet.
    /// </summary>
    ImportWritten,

    /// <summary>
    /// The target has checked and stored all data. The source has not received the response yet.
    /// </summary>
    ImportFinished,

    /// <summary>The new placement map is on disk. The node does not serve its new shards yet.</summary>
    Remembered,

    /// <summary>The events of a shard were loaded. The shard is still closed.</summary>
    EventsRead,

    /// <summary>
    /// The target has deleted the shard's fence from its disk, but does not serve the shard yet.
    /// </summary>
    TargetUnfenced,

    /// <summary>The shard is served. None of its events runs yet.</summary>
    Opened,
}
