using Microsoft.Extensions.Configuration;
using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Cluster.Files;
using Waverless.Hosting.Joining;

namespace Waverless.Hosting.Cluster;

/// <summary>The nodes of a cluster and this host's node, as read from the host's options.</summary>
/// <param name="File">All nodes of the cluster.</param>
/// <param name="Self">This host's node.</param>
/// <param name="Folder">Base folder for relative paths.</param>
internal sealed record ClusterSource(ClusterFile File, ClusterNode Self, string Folder)
{
    /// <summary>
    /// Settings for joining with a token. Null if the cluster's configuration lists the node.
    /// </summary>
    public JoinSettings? Join { get; init; }

    /// <summary>
    /// Whether the host has not joined the cluster yet and therefore has no list of the other nodes.
    /// </summary>
    public bool IsJoinPending { get; init; }

    /// <summary>
    /// Reads the cluster's configuration from the options. Returns null if the host is a single node.
    /// </summary>
    /// <exception cref="ClusterSetupException">
    /// The options do not describe a valid node of a cluster.
    /// </exception>
    public static ClusterSource? Read(WaverlessOptions options, string contentRoot)
    {
        if (options.Join is { } join)
        {
            return ReadJoin(options, join, contentRoot);
        }

        if (options.ClusterFile is { } path)
        {
            if (options.Nodes is { } nodes)
            {
                throw new ClusterSetupException(
                    $"'Waverless:ClusterFile' is '{path}', and '{nodes.Path}' lists nodes as "
                        + "well. Use only one of the two settings."
                );
            }

            var full = Path.GetFullPath(path, contentRoot);
            var file = ReadFile(full);
            return new(file, Find(file, options.NodeId, full), Path.GetDirectoryName(full)!);
        }

        if (options.Nodes is { } section)
        {
            var configured = ConfiguredNodes.Read(section);
            return new(configured, Find(configured, options.NodeId, section.Path), contentRoot);
        }

        return null;
    }

    private static ClusterSource ReadJoin(
        WaverlessOptions options,
        IConfigurationSection section,
        string contentRoot
    )
    {
        var other = options.ClusterFile is not null ? "ClusterFile" : "Nodes";
        if (options.ClusterFile is not null || options.Nodes is not null)
        {
            throw new ClusterSetupException(
                $"'{section.Path}' is set, and 'Waverless:{other}' lists nodes as well. Use "
                    + "only one of the two settings."
            );
        }

        var settings = JoinSettings.Read(section);
        var folder = Path.GetFullPath(options.CertificateFolder, contentRoot);
        var kept = new JoinedFolder(folder).Find();
        var id = kept is null ? settings.Token?.Node : ClusterCertificates.NodeOf(folder);
        if (id is null)
        {
            throw new ClusterSetupException(
                $"'{section.Path}:Token' is not set, but the host has not joined the cluster yet: "
                    + $"{folder} contains no certificate. Set '{section.Path}:Token' to a join token."
            );
        }

        if (settings.Token is { } token && token.Node != id)
        {
            throw new ClusterSetupException(
                $"'{section.Path}:Token' is for node {token.Node}, but the host has joined as "
                    + $"node {id}. Remove the token, or empty {folder} to join again."
            );
        }

        if (options.NodeId is { } set && set != id.Value.Value)
        {
            throw new ClusterSetupException(
                $"'Waverless:NodeId' is {set}, but the host joins as node {id}. Use that id "
                    + "or remove the setting."
            );
        }

        var own = settings.ReadNode(id.Value);
        var self = own.Nodes[0];
        var nodes = (kept ?? []).Where(node => node.Id != id);
        return new(own with { Nodes = [.. nodes, self] }, self, contentRoot)
        {
            Join = settings,
            IsJoinPending = kept is null,
        };
    }

    private static ClusterFile ReadFile(string path)
    {
        try
        {
            return ClusterFileReader.Read(
                System.IO.File.ReadAllBytes(path),
                path,
                isForStart: true
            );
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ClusterSetupException($"The cluster file cannot be read: {e.Message}", e);
        }
        catch (ManifestException e)
        {
            throw new ClusterSetupException(e.Message, e);
        }
    }

    private static ClusterNode Find(ClusterFile file, uint? nodeId, string place)
    {
        var known = string.Join(", ", file.Nodes.Select(node => node.Id));
        if (nodeId is not { } id)
        {
            throw new ClusterSetupException(
                $"'Waverless:NodeId' is not set; expected one of the nodes of {place}: {known}."
            );
        }

        return file.Find(new NodeId(id))
            ?? throw new ClusterSetupException(
                $"'Waverless:NodeId' is {id}; expected one of the nodes of {place}: {known}."
            );
    }
}
