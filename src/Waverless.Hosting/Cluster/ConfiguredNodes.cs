using System.Collections.Immutable;
using System.Globalization;
using Microsoft.Extensions.Configuration;
using Waverless.Apps;
using Waverless.Apps.Reading;
using Waverless.Cluster;
using Waverless.Cluster.Files;

namespace Waverless.Hosting.Cluster;

/// <summary>
/// Reads the nodes of a cluster from a configuration section. It uses the parser of cluster files,
/// so that both sources support the same keys and report the same errors.
/// </summary>
internal sealed class ConfiguredNodes
{
    // Configuration values have no line numbers, so the parser receives an index into this list as
    // the line number. The list maps the line number of an error back to a configuration path.
    private readonly List<string> _paths = [];

    private ConfiguredNodes() { }

    /// <summary>Reads a section whose children are nodes, with their ids as keys.</summary>
    /// <exception cref="ClusterSetupException">
    /// The section is invalid. The message lists every error with its key and the expected value.
    /// </exception>
    public static ClusterFile Read(IConfigurationSection section) =>
        Read(reader => ClusterFileReader.Read(reader.Root(section), reader.Describe));

    /// <summary>Reads a section that describes a single node.</summary>
    /// <param name="section">Section with the settings that a cluster file has for a node.</param>
    /// <param name="id">Id of the node.</param>
    /// <exception cref="ClusterSetupException">
    /// The section is invalid. The message lists every error with its key and the expected value.
    /// </exception>
    public static ClusterFile Read(IConfigurationSection section, NodeId id) =>
        Read(reader =>
            ClusterFileReader.Read(reader.Root(section, id), reader.Describe, isWhole: false)
        );

    private static ClusterFile Read(Func<ConfiguredNodes, ClusterFile> read)
    {
        var reader = new ConfiguredNodes();
        try
        {
            return read(reader);
        }
        catch (ManifestException defects)
        {
            throw new ClusterSetupException(
                string.Join(Environment.NewLine, defects.Errors.Select(reader.Describe)),
                defects
            );
        }
    }

    private YamlMapping Root(IConfigurationSection section)
    {
        var nodes = Mapping(section, node => Mapping(node, Value));
        return new YamlMapping([new YamlEntry(Scalar("nodes", section), nodes)], nodes.Line, 0);
    }

    private YamlMapping Root(IConfigurationSection section, NodeId id)
    {
        var node = new YamlEntry(Scalar($"{id}", section), Mapping(section, Value));
        var nodes = new YamlMapping([node], RegisterPath(section), 0);
        return new YamlMapping([new YamlEntry(Scalar("nodes", section), nodes)], nodes.Line, 0);
    }

    private YamlMapping Mapping(
        IConfigurationSection section,
        Func<IConfigurationSection, YamlNode> read
    ) =>
        new(
            [
                .. section
                    .GetChildren()
                    .Where(child => !IsEmptyList(child))
                    .Select(child => new YamlEntry(
                        Scalar(child.Key.ToLowerInvariant(), child),
                        read(child)
                    )),
            ],
            RegisterPath(section),
            0
        );

    private YamlNode Value(IConfigurationSection section)
    {
        var children = section.GetChildren().ToImmutableArray();
        if (children.IsEmpty)
        {
            return Scalar(section.Value ?? "", section);
        }

        return children.All(child => IndexOf(child) is not null)
            ? new YamlSequence(
                [.. children.OrderBy(IndexOf).Select(item => Scalar(item.Value ?? "", item))],
                RegisterPath(section),
                0
            )
            : Mapping(section, Value);
    }

    private YamlScalar Scalar(string value, IConfigurationSection section) =>
        new(value, IsPlain: true, RegisterPath(section), 0);

    private int RegisterPath(IConfigurationSection section)
    {
        _paths.Add(section.Path);
        return _paths.Count - 1;
    }

    private string Describe(ManifestError error) =>
        error.Expected is null
            ? $"'{_paths[error.Line]}': {error.Message}."
            : $"'{_paths[error.Line]}': {error.Message}; expected {error.Expected}.";

    /// <summary>
    /// Returns whether the section is an empty JSON array, which the configuration represents as a
    /// key without a value.
    /// </summary>
    private static bool IsEmptyList(IConfigurationSection section) =>
        section.Key.Equals("tags", StringComparison.OrdinalIgnoreCase)
        && string.IsNullOrEmpty(section.Value)
        && !section.GetChildren().Any();

    private static int? IndexOf(IConfigurationSection section) =>
        int.TryParse(section.Key, NumberStyles.None, CultureInfo.InvariantCulture, out var index)
            ? index
            : null;
}
