namespace Waverless.Cli.Children;

/// <summary>
/// Settings of a node that the tool runs in its own process or in a child process.
/// </summary>
internal sealed record NodeSettings
{
    /// <summary>HTTP address of the node.</summary>
    public required string Url { get; init; }

    /// <summary>Folder for the node's data.</summary>
    public required string DataFolder { get; init; }

    /// <summary>Path of the cluster file. Null if the node is not in a cluster.</summary>
    public string? ClusterFile { get; init; }

    /// <summary>Id of the node in the cluster. Null if the node is not in a cluster.</summary>
    public uint? NodeId { get; init; }

    /// <summary>
    /// Folders of apps to load at the start. The node does not start if an app is invalid.
    /// </summary>
    public required IReadOnlyList<string> Apps { get; init; }

    /// <summary>Whether the node becomes ready only after its apps are deployed.</summary>
    public bool AwaitsApps { get; init; }

    /// <summary>
    /// Whether the node registers the workloads of the experiments as .NET delegates.
    /// </summary>
    public bool HasExperiments { get; init; }

    /// <summary>
    /// Whether the node runs the "notes" app. Such a node uses TCP, and its scheduler can be changed
    /// at run time.
    /// </summary>
    public bool HasNotes { get; init; }

    /// <summary>Whether a child process sends only warnings and failures to the tool.</summary>
    public bool IsQuiet { get; init; }

    /// <summary>
    /// Maps each node id to the port of a relay that forwards traffic to that node. Null if nodes
    /// connect directly.
    /// </summary>
    public IReadOnlyDictionary<uint, int>? RelayPorts { get; init; }

    /// <summary>
    /// File of the network namespace in which the child process runs. Null to use the tool's namespace.
    /// </summary>
    public string? NetworkNamespace { get; init; }
}
