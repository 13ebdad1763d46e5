namespace Waverless.Cluster;

/// <summary>Roles of a node in a cluster. A node can have several.</summary>
[Flags]
public enum NodeRoles
{
    /// <summary>No role.</summary>
    None = 0,

    /// <summary>Spreads its requests over the workers, and publishes their load as metrics.</summary>
    Master = 1,

    /// <summary>Owns partitions and runs functions.</summary>
    Worker = 2,

    /// <summary>Stores the cluster's own metadata.</summary>
    Meta = 4,

    /// <summary>All roles. This is the value for a single node.</summary>
    All = Master | Worker | Meta,
}
