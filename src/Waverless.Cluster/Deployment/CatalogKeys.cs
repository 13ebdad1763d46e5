using Waverless.Kv;

namespace Waverless.Cluster.Deployment;

/// <summary>Keys of the cluster's metadata partition.</summary>
internal static class CatalogKeys
{
    public const string AppPrefix = "app/";

    /// <summary>Stands in place of a hash for the version that each node's own host provides.</summary>
    public const string HostVersion = "host";

    /// <summary>
    /// Returns the key of an app's record: its versions, and which of them is active.
    /// </summary>
    public static string AppOf(string app) => AppPrefix + app;

    /// <summary>
    /// Returns the key that stores a package's length. This key is written after all pieces of the
    /// package.
    /// </summary>
    public static string PackageOf(string hash) => $"package/{hash}";

    /// <summary>Returns the key of one piece of a package.</summary>
    public static string PieceOf(string hash, int piece) => $"{PiecesOf(hash)}{piece:D6}";

    public static string PiecesOf(string hash) => $"package/{hash}/";

    public const string UploadPrefix = "upload/";

    /// <summary>
    /// Returns the key that stores a package's upload time while its deployment is in progress.
    /// </summary>
    public static string UploadOf(string hash) => UploadPrefix + hash;

    /// <summary>
    /// Returns the key that a node writes when it starts to watch the cluster's app catalog.
    /// </summary>
    public static string NodeOf(NodeId node) => $"{NodePrefix}{node}";

    public const string NodePrefix = "node/";

    public const string AckPrefix = "ack/";

    /// <summary>
    /// Returns the key of a node's acknowledgement for one phase of a deployment. The key contains
    /// the deployment number instead of the app version, because a version can be deployed more than
    /// once.
    /// </summary>
    public static string AckOf(string app, ulong deployment, DeployPhase phase, NodeId node) =>
        $"{AckPrefix}{app}/{deployment}/{phase}/{node}";

    public static PartitionId Partition { get; } = new(PartitionId.MetadataApp, 0);
}
