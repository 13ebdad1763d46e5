using Waverless.Cluster;

namespace Waverless.Invocations;

/// <summary>
/// Specifies where a call runs: on this node (the default), on another node, or nowhere.
/// </summary>
/// <param name="Node">Id of the other node. Null if the call is local or cannot run.</param>
/// <param name="RejectionReason">Reason why no node can run the call. Null if a node can run it.</param>
internal readonly record struct CallPlace(NodeId? Node, string? RejectionReason)
{
    public static CallPlace Local => default;

    public bool IsLocal => Node is null && RejectionReason is null;

    public static CallPlace On(NodeId node) => new(node, null);

    public static CallPlace Nowhere(string reason) => new(null, reason);
}
