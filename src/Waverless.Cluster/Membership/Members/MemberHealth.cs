namespace Waverless.Cluster.Membership;

/// <summary>
/// The health of a node as reported in a membership update. If two updates have the same incarnation
/// number, the update with the higher enum value wins. The values are part of the wire format.
/// </summary>
internal enum MemberHealth
{
    Alive = 0,
    Suspect = 1,
    Out = 2,

    /// <summary>The node has left. Only the node itself can claim this.</summary>
    Left = 3,
}
