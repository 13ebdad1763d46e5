namespace Waverless.Cluster.Membership;

/// <summary>Decides how a node reacts to another process with the same node id.</summary>
internal static class BootConflict
{
    /// <summary>
    /// Returns whether another process with this node's id and a higher boot number has ended. This
    /// is certain if that process is marked as down, has left, or used this node's current address.
    /// </summary>
    /// <remarks>
    /// If the other process has ended, this node raises its own boot number. Otherwise, this node
    /// stops.
    /// </remarks>
    public static bool IsOver(MemberRecord other, MemberRecord self) =>
        other.Profile.Address == self.Profile.Address || !other.IsPresent;
}
