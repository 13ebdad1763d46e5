using System.Globalization;
using Microsoft.Extensions.Configuration;
using Waverless.Cluster;
using Waverless.Cluster.Files;
using Waverless.Hosting.Cluster;
using Waverless.Transport.Joining;

namespace Waverless.Hosting.Joining;

/// <summary>
/// Settings with which a host joins a cluster, from the section <c>Waverless:Join</c>.
/// </summary>
/// <param name="Section">The configuration section.</param>
/// <param name="Token">One-time token for joining. Null if none is set.</param>
internal sealed record JoinSettings(IConfigurationSection Section, JoinToken? Token)
{
    private const string NodeKey = "Node";
    private static readonly string[] Keys = ["Address", "Token", NodeKey];

    /// <summary>Reads the join settings from a configuration section.</summary>
    /// <exception cref="ClusterSetupException">
    /// The section has an unknown key or an invalid token.
    /// </exception>
    public static JoinSettings Read(IConfigurationSection section)
    {
        var unknown = section
            .GetChildren()
            .FirstOrDefault(child => !Keys.Contains(child.Key, StringComparer.OrdinalIgnoreCase));
        if (unknown is not null)
        {
            throw new ClusterSetupException(
                $"'{unknown.Path}' is not a known setting; expected one of: "
                    + $"{string.Join(", ", Keys)}."
            );
        }

        var text = section["Token"];
        var token = JoinToken.TryParse(text);
        return token is null && !string.IsNullOrWhiteSpace(text)
            ? throw new ClusterSetupException(
                $"'{section.Path}:Token' is not a valid join token; expected a string that starts "
                    + "with wvl1."
            )
            : new JoinSettings(section, token);
    }

    /// <summary>
    /// Returns the node's address, roles and weight, as a cluster file with one node.
    /// </summary>
    /// <exception cref="ClusterSetupException">The settings of the node are invalid.</exception>
    public ClusterFile ReadNode(NodeId id)
    {
        var file = ConfiguredNodes.Read(Section.GetSection(NodeKey), id);
        return file.Nodes[0].Roles.HasFlag(NodeRoles.Meta)
            ? throw new ClusterSetupException(
                $"'{Section.Path}:{NodeKey}:Spec' contains 'meta'; expected master, worker or both. "
                    + "A joining node cannot hold the cluster's metadata."
            )
            : file;
    }

    /// <summary>Returns the address at which the cluster accepts joins.</summary>
    /// <exception cref="ClusterSetupException">The address is missing or invalid.</exception>
    public (string Host, int Port) Address()
    {
        var text = Section["Address"] ?? "";
        var colon = text.LastIndexOf(':');
        return
            colon > 0
            && int.TryParse(
                text.AsSpan(colon + 1),
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out var port
            )
            && port is > 0 and <= ushort.MaxValue
            ? (text[..colon].Trim('[', ']'), port)
            : throw new ClusterSetupException(
                $"'{Section.Path}:Address' is '{text}'; expected host:port, the address that the "
                    + "cluster returned with the token."
            );
    }
}
