namespace Waverless.Cluster.Membership;

/// <summary>
/// A claim about a node. Claims about a node are ordered by boot, incarnation and health. All
/// members that have received the same claims agree on the latest one, regardless of the order in
/// which the claims arrived.
/// </summary>
/// <param name="Boot">The boot number of the node. It is higher after each restart.</param>
/// <param name="Incarnation">
/// A counter that only the node itself raises, when it refutes a claim or changes its profile.
/// </param>
/// <param name="Health">The claimed health of the node.</param>
/// <param name="Profile">The profile that the node has announced.</param>
/// <param name="By">
/// The node that makes the claim. It only affects how soon a suspicion ends.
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

    /// <summary>Whether the node may respond to messages.</summary>
    public bool IsPresent => Health is MemberHealth.Alive or MemberHealth.Suspect;

    /// <summary>
    /// This claim, or null if it states that the node is alive. Used to send the claim to the affected
    /// node, which can then refute it.
    /// </summary>
    public MemberRecord? IfAccused => Health == MemberHealth.Alive ? null : this;

    /// <summary>Returns whether both claims are about the same boot and incarnation.</summary>
    public bool IsSameMoment(MemberRecord other) =>
        Boot == other.Boot && Incarnation == other.Incarnation;

    /// <summary>Returns whether this claim replaces another claim about the same node.</summary>
    public bool Overrides(MemberRecord other) =>
        (Boot, Incarnation, Health).CompareTo((other.Boot, other.Incarnation, other.Health)) > 0;

    /// <summary>Returns whichever of two claims about the same node takes precedence.</summary>
    public static MemberRecord Merge(MemberRecord one, MemberRecord other) =>
        other.Overrides(one) ? other : one;
}
