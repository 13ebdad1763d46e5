namespace Waverless.Cluster.Membership;

/// <summary>A member of the cluster, as another node sees it. Immutable.</summary>
/// <param name="State">The state of the member.</param>
/// <param name="Boot">The boot number of the member. It is higher after each restart.</param>
/// <param name="Incarnation">
/// Increases when the member changes its profile or refutes a report about its state. Resets when the
/// member restarts.
/// </param>
/// <param name="Profile">The profile that the member has announced.</param>
/// <param name="Since">
/// The time at which the member entered its state, by the clock of the observing node.
/// </param>
internal sealed record Member(
    MemberState State,
    ulong Boot,
    ulong Incarnation,
    MemberProfile Profile,
    DateTimeOffset Since
)
{
    public NodeId Id => Profile.Address.Id;

    /// <summary>Whether the member is possibly reachable: it is alive, leaving or suspected.</summary>
    public bool IsPresent =>
        State is MemberState.Alive or MemberState.Leaving or MemberState.Suspect;

    /// <summary>Whether the member accepts new invocations.</summary>
    public bool AcceptsWork => State is MemberState.Alive;
}
