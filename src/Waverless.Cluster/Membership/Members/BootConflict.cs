namespace Waverless.Cluster.Membership;

/// <summary>Decides how a node reacts to another process with the same node id.</summary>
internal static class BootConflict
{
    /// <summary>
    /// Returns whether another process with this node's id and a higher boot number has certainly
    /// ended. That is the case if the other process is marked as down, has left, or had this node's
    /// address, on which only one process can listen. If the result is true, this node takes an
    /// even higher boot number. If it is false, this node stops.
    /// </summary>
    public static bool IsOver(MemberRecord other, MemberRecord self) =>
        other.Profile.Address == self.Profile.Address || !other.IsPresent;
}
