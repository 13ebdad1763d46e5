namespace Waverless.Cluster.Membership;

/// <summary>
/// The state of a node, as claimed by one cluster member. Claims about a node are ordered by boot
/// number, incarnation and health, so their order of arrival does not matter.
/// </summary>
/// <param name="Boot">The boot number of the node. It is higher after each restart.</param>
/// <param name="Incarnation">
/// A counter that the node increments when it refutes a claim or changes its profile. Other nodes
/// never increment the counter.
/// </param>
/// <param name="Health">The claimed health of the node.</param>
/// <param name="Profile">The profile that the node has announced.</param>
/// <param name="By">
/// The node that makes the claim. This value is not used to order claims. It only affects how soon a
/// suspicion ends.
/// </param>
internal sealed record MemberRecord(
    ulong Boot,
    ulong Incarnation,
    MemberHealth Health,
    MemberProfile Profile,
    NodeId By
)
{
    public NodeId Id => Profile.Address.Id;

    public MemberState State =>
        Health switch
        {
            MemberHealth.Suspect => MemberState.Suspect,
            MemberHealth.Out => MemberState.Out,
            MemberHealth.Left => MemberState.Left,
            _ => Profile.IsLeaving ? MemberState.Leaving : MemberState.Alive,
        };

    /// <summary>
    /// Whether the node is alive or only suspected, and can therefore be expected to respond.
    /// </summary>
    public bool IsPresent => Health is MemberHealth.Alive or MemberHealth.Suspect;

    /// <summary>
    /// Returns this record if it claims that the node is not alive, and null otherwise. The caller
    /// sends the record to the accused node, so that the node can refute the claim.
    /// </summary>
    public MemberRecord? IfAccused => Health == MemberHealth.Alive ? null : this;

    /// <summary>Returns whether both records have the same boot number and incarnation.</summary>
    public bool IsSameIncarnation(MemberRecord other) =>
        Boot == other.Boot && Incarnation == other.Incarnation;

    /// <summary>
    /// Returns whether this record takes precedence over another record about the same node.
    /// </summary>
    public bool Overrides(MemberRecord other) =>
        (Boot, Incarnation, Health).CompareTo((other.Boot, other.Incarnation, other.Health)) > 0;

    /// <summary>
    /// Compares two records about the same node and returns the one that takes precedence.
    /// </summary>
    public static MemberRecord Merge(MemberRecord one, MemberRecord other) =>
        other.Overrides(one) ? other : one;
}
