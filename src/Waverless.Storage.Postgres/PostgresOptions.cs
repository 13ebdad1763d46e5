using Waverless.Cluster;

namespace Waverless.Storage.Postgres;

/// <summary>
/// Settings of a node whose data is in PostgreSQL. They can also be set in the section
/// <c>Waverless:Postgres</c> of the host's configuration.
/// </summary>
public sealed class PostgresOptions
{
    /// <summary>
    /// Npgsql connection string. If it lists several hosts, the node uses the host that accepts
    /// writes. All nodes with the same database and <c>Search Path</c> form a cluster.
    /// </summary>
    public string ConnectionString { get; set; } = "";

    /// <summary>
    /// Address on which the node listens for other nodes, as <c>host:port</c> or <c>host</c>.
    /// </summary>
    /// <value>
    /// Default: null, which means a free port on the local address that is used to connect to the
    /// database.
    /// </value>
    public string? Address { get; set; }

    /// <summary>URL at which users reach the node over HTTP. Null if it has none.</summary>
    public string? Url { get; set; }

    /// <summary>Roles of the node.</summary>
    /// <value>Default: <see cref="NodeRoles.All"/>.</value>
    public NodeRoles Roles { get; set; } = NodeRoles.All;

    /// <summary>
    /// Determines how many partitions this node owns, relative to the weights of the other nodes.
    /// Must be greater than 0.
    /// </summary>
    /// <value>Default: 1.</value>
    public double Weight { get; set; } = 1;

    /// <summary>Tags that manifests can refer to with <c>affinity</c>.</summary>
    public IList<string> Tags { get; } = [];
}
