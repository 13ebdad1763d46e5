using Waverless.Messaging;

namespace Waverless.Cluster.Membership;

/// <summary>A message of the membership protocol. Unused properties are empty.</summary>
/// <param name="From">
/// The sender's member record. Every message includes this record, so any message can introduce the
/// sender or show that a suspected sender is alive.
/// </param>
internal sealed record MembershipMessage(MemberRecord From)
{
    /// <summary>
    /// Number of the probe that the message belongs to. The probing node assigns it.
    /// </summary>
    public ulong Sequence { get; init; }

    /// <summary>Boot number of the probed or responding node. 0 matches any boot number.</summary>
    public ulong Boot { get; init; }

    /// <summary>
    /// Address of the node to probe, or of the node that has responded. Null if the message has
    /// none.
    /// </summary>
    public NodeAddress? Subject { get; init; }

    public IReadOnlyList<MemberRecord> Updates { get; init; } = [];

    public IReadOnlyList<KeyValuePair<NodeId, LoadReport>> Loads { get; init; } = [];
}
