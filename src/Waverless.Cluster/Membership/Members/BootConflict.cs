namespace Waverless.Cluster.Membership;

/// <summary>Decides how a node reacts to another process with the same node id.</summary>
internal static class BootConflict
{
    /// <summary>
    /// Returns whether a conflicting process has certainly ended. A conflicting process has this
    /// node's id and a higher boot number. It has ended if it is marked as down, has left, or used
    /// the address on which this node now listens. If the result is true, this node takes an even
    /// higher boot number. Otherwise, this node stops.
    /// </summary>
    public static bool IsOver(MemberRecord other, MemberRecord self) =>
        other.Profile.Address == self.Profile.Address || !other.IsPresent;
}
