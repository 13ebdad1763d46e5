using Waverless.Messaging;

namespace Waverless.Cluster.Membership;

/// <summary>Receives the messages and notifications of the membership protocol.</summary>
internal interface IMembershipOutput
{
    /// <summary>Sends a message. The message may be lost.</summary>
    void Send(NodeAddress to, ushort kind, byte[] message);

    /// <summary>
    /// Called when the record of a node has changed. <paramref name="before"/> is null if the node
    /// is new.
    /// </summary>
    void Changed(MemberRecord? before, MemberRecord after, string reason);

    /// <summary>Called when a node was removed from the list of members.</summary>
    void Removed(MemberRecord member);

    /// <summary>
    /// Called when a suspected node has proved that it is alive. <paramref name="after"/> is how long
    /// the node was suspected.
    /// </summary>
    void Refuted(MemberRecord member, TimeSpan after);

    /// <summary>
    /// Called when a node has responded to a probe, directly or through another node.
    /// </summary>
    void Probed(NodeId node, TimeSpan after, bool isDirect);

    /// <summary>
    /// Called when this node has refuted another node's report that this node is suspected or no
    /// longer running.
    /// </summary>
    void SelfRefuted(MemberRecord accusation);

    /// <summary>
    /// Called when another process that uses the id of this node was started after this process.
    /// </summary>
    void Replaced(MemberRecord by);

    /// <summary>Called when an invalid message was received.</summary>
    void Malformed(NodeId from, string what);
}
