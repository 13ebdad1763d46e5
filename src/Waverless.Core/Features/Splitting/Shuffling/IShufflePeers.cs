using Waverless.Cluster;

namespace Waverless.Splitting;

/// <summary>Reaches the scratch files of other nodes. Thread-safe.</summary>
internal interface IShufflePeers
{
    /// <summary>Reads a page. A failure is in <see cref="SharePage.Error"/>.</summary>
    Task<SharePage> ReadAsync(NodeId node, ShareRequest request);

    /// <summary>Returns whether runs should no longer wait for a node that has not replied.</summary>
    bool IsGone(NodeId node);

    /// <summary>Asks the other nodes to delete the files of a run. Ignores nodes that do not reply.</summary>
    Task DeleteAsync(string token);
}
