using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Waverless.Apps;
using Waverless.Apps.Reading;
using Waverless.Cluster.Membership;
using Waverless.Messaging;

namespace Waverless.Cluster.Files;

/// <summary>
/// Reads a cluster file: <c>nodes: {id: {addr, domain, spec}}</c> and <c>loki: {addr}</c>. A node
/// can also have <c>weight</c>, <c>tags</c> and <c>http</c>.
/// </summary>
internal sealed class ClusterFileReader
{
    private static readonly ImmutableArray<string> TopKeys = ["nodes", "loki"];
    private static readonly ImmutableArray<string> LokiKeys = ["addr"];
    private static readonly ImmutableArray<string> NodeKeys =
    [
        "addr",
        "domain",
        "spec",
        "weight",
        "tags",
        "http",
    ];

    private readonly ErrorList _errors;
    private readonly Scalars _scalars;
    private readonly Dictionary<uint, string> _idSpellings = [];

    private ClusterFileReader(ErrorList errors)
    {
        _errors = errors;
        _scalars = new Scalars(errors);
    }

    /// <summary>Reads a cluster file.</summary>
    /// <param name="utf8">The content of the file.</param>
    /// <param name="name">The name of the file, for error messages.</param>
    /// <param name="isWhole">Whether the file must contain all nodes of the cluster.</param>
    /// <param name="isForStart">
    /// Whether errors with which a node can run are returned as <see cref="ClusterFile.Warnings"/>.
    /// </param>
    /// <exception cref="ManifestException">
    /// The file has errors. Each error states its position and the expected value.
    /// </exception>
    public static ClusterFile Read(
        ReadOnlySpan<byte> utf8,
        string name,
        bool isWhole = true,
        bool isForStart = false
    )
    {
        var errors = new ErrorList(name) { AcceptsIneffective = isForStart };
        var text = YamlText.Decode(utf8, errors);
        var root = text is null ? null : YamlTreeReader.Read(text, errors, "nodes");
        var file = root is null ? null : new ClusterFileReader(errors).ReadFile(root, isWhole);
        errors.ThrowIfAnyOfCluster();
        return file! with { Warnings = [.. errors.Warnings.Select(one => $"{one}")] };
    }

    /// <summary>Reads the cluster of a starting node from a mapping.</summary>
    /// <param name="root">
    /// The YAML mapping. Error messages use the line and column numbers that are stored in it.
    /// </param>
    /// <param name="describe">Returns the text of a warning.</param>
    /// <param name="isWhole">Whether the mapping must contain all nodes of the cluster.</param>
    /// <exception cref="ManifestException">The definition has errors.</exception>
    public static ClusterFile Read(
        YamlMapping root,
        Func<ManifestError, string> describe,
        bool isWhole = true
    )
    {
        var errors = new ErrorList("") { AcceptsIneffective = true };
        var file = new ClusterFileReader(errors).ReadFile(root, isWhole);
        errors.ThrowIfAnyOfCluster();
        return file with { Warnings = [.. errors.Warnings.Select(describe)] };
    }

    private ClusterFile ReadFile(YamlNode root, bool isWhole)
    {
        var top = Fields.Of(root, TopKeys, "the cluster file", _errors);
        var nodes = ImmutableArray.CreateBuilder<ClusterNode>();
        if (top["nodes"] is { Value: YamlMapping mapping })
        {
            nodes.AddRange(mapping.Entries.Select(ReadNode).OfType<ClusterNode>());
        }
        else
        {
            _errors.Add(root, "the cluster file has no 'nodes'", "a mapping of ids to nodes");
        }

        var loki = top["loki"] is { } entry
            ? Fields.Of(entry.Value, LokiKeys, "'loki'", _errors)
            : null;
        if (isWhole)
        {
            CheckConsistency(root, nodes);
        }

        var lokiAddress = ReadLoki(loki?["addr"]);
        return new ClusterFile([.. nodes.OrderBy(node => node.Id.Value)])
        {
            LokiAddress = lokiAddress,
        };
    }

    private ClusterNode? ReadNode(YamlEntry entry)
    {
        var isId = uint.TryParse(
            entry.Name,
            NumberStyles.None,
            CultureInfo.InvariantCulture,
            out var id
        );
        if (!isId || id == 0)
        {
            _errors.Add(
                entry.Key,
                $"the id of a node is {entry.Key.Kind}",
                "a whole number from 1"
            );
        }
        else if (!_idSpellings.TryAdd(id, entry.Name))
        {
            _errors.Add(
                entry.Key,
                $"'{_idSpellings[id]}' and '{entry.Name}' are the same id",
                "a different number for each node"
            );
        }

        var what = $"node {entry.Name}";
        var fields = Fields.Of(entry.Value, NodeKeys, what, _errors);
        var address = ReadAddress(entry, fields["addr"], new NodeId(id));
        var roles = ReadRoles(entry, fields["spec"]);
        if (address is null || roles == NodeRoles.None)
        {
            return null;
        }

        var node = new ClusterNode(address, roles)
        {
            Domain = ReadUrl(fields["domain"]),
            HttpAddress = ReadUrl(fields["http"]),
            Weight = ReadWeight(fields["weight"]),
            Tags = ReadTags(fields["tags"]),
        };
        CheckUrl(node, fields["addr"]!.Value);
        return node;
    }

    /// <summary>
    /// Checks the HTTP address of a node. The default HTTP port is the port in <c>addr</c> plus one.
    /// </summary>
    private void CheckUrl(ClusterNode node, YamlNode addr)
    {
        if (node.HttpAddress is null && node.Address.Port == ushort.MaxValue)
        {
            _errors.Add(
                addr,
                $"node {node.Id} has no HTTP port",
                "a port below 65535 in 'addr', or the key 'http'"
            );
        }
        else if (Encoding.UTF8.GetByteCount(node.PublicUrl) > MemberProfile.TextBytesMax)
        {
            _errors.Add(addr, $"the host name of node {node.Id} is too long", "at most 240 bytes");
        }
    }

    private NodeAddress? ReadAddress(YamlEntry node, YamlEntry? entry, NodeId id)
    {
        const string Expected = "host:port, such as 127.0.0.1:2500";
        if (entry is null)
        {
            _errors.Add(node.Key, $"node {node.Name} has no 'addr'", Expected);
            return null;
        }

        if (_scalars.Text(entry, Expected) is not { } text)
        {
            return null;
        }

        var colon = text.LastIndexOf(':');
        var isPort = int.TryParse(
            text.AsSpan(colon + 1),
            NumberStyles.None,
            CultureInfo.InvariantCulture,
            out var port
        );
        if (colon < 1 || !isPort || port is < 1 or > ushort.MaxValue)
        {
            _errors.Add(entry.Value, $"'addr' of node {node.Name} is '{text}'", Expected);
            return null;
        }

        var host = text[..colon].Trim('[', ']');
        if (!HostNames.IsConnectable(host))
        {
            _errors.AddIneffective(
                entry.Value,
                $"other nodes cannot connect to '{text}', the 'addr' of node {node.Name}",
                "host:port with the name or IP address of one machine, such as 10.0.0.1:2500"
            );
        }

        return new NodeAddress(id, host, port);
    }

    private NodeRoles ReadRoles(YamlEntry node, YamlEntry? entry)
    {
        const string Expected = "a list of meta, master and worker, such as [meta, worker]";
        if (entry?.Value is not YamlSequence { Items.IsEmpty: false } list)
        {
            _errors.Add(
                entry?.Value ?? node.Key,
                $"'spec' of node {node.Name} is {entry?.Value.Kind ?? "missing"}",
                Expected
            );
            return NodeRoles.None;
        }

        var roles = NodeRoles.None;
        foreach (var item in list.Items)
        {
            var role = (item as YamlScalar)?.Value switch
            {
                "meta" => NodeRoles.Meta,
                "master" => NodeRoles.Master,
                "worker" => NodeRoles.Worker,
                _ => NodeRoles.None,
            };
            if (role == NodeRoles.None)
            {
                _errors.Add(item, $"'spec' of node {node.Name} has {item.Kind}", Expected);
            }

            roles |= role;
        }

        if ((roles & (NodeRoles.Master | NodeRoles.Worker)) == NodeRoles.None)
        {
            _errors.Add(
                entry.Value,
                $"the 'spec' of node {node.Name} contains neither master nor worker",
                "master, worker or both"
            );
        }

        return roles;
    }

    private string? ReadUrl(YamlEntry? entry)
    {
        const string Expected = "http://... or https://..., of at most 255 bytes";
        if (Optional(entry) is not { } url)
        {
            return null;
        }

        if (IsHttpUrl(url) && Encoding.UTF8.GetByteCount(url) <= MemberProfile.TextBytesMax)
        {
            return url;
        }

        _errors.Add(entry!.Value, $"'{entry.Name}' is {entry.Value.Kind}", Expected);
        return null;
    }

    private string? ReadLoki(YamlEntry? entry)
    {
        var text = Optional(entry);
        if (
            text is not null
            && !IsHttpUrl(text.Contains("://", StringComparison.Ordinal) ? text : $"http://{text}")
        )
        {
            _errors.AddIneffective(
                entry!.Value,
                $"'addr' of 'loki' is '{text}'",
                "host:port or http://host:port"
            );
        }

        return text;
    }

    private static bool IsHttpUrl(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https";

    private double ReadWeight(YamlEntry? entry)
    {
        const string Expected = "a number above 0, such as 1 or 2.5";
        if (_scalars.Text(entry, Expected) is not { } text)
        {
            return 1;
        }

        var isNumber = double.TryParse(
            text,
            NumberStyles.AllowDecimalPoint,
            CultureInfo.InvariantCulture,
            out var weight
        );
        if (isNumber && weight > 0 && double.IsFinite(weight))
        {
            return weight;
        }

        _errors.Add(entry!.Value, $"'weight' is '{text}'", Expected);
        return 1;
    }

    private ImmutableArray<string> ReadTags(YamlEntry? entry)
    {
        if (entry is null)
        {
            return [];
        }

        if (entry.Value is YamlSequence list && list.Items.All(item => item is YamlScalar))
        {
            ImmutableArray<string> tags = [.. list.Items.Select(item => ((YamlScalar)item).Value)];
            if (
                tags.Length > MemberProfile.TagsMax
                || tags.Any(tag => Encoding.UTF8.GetByteCount(tag) > MemberProfile.TextBytesMax)
            )
            {
                _errors.AddIneffective(
                    list,
                    "'tags' cannot be sent to other nodes",
                    $"at most {MemberProfile.TagsMax} tags of at most {MemberProfile.TextBytesMax} bytes"
                );
            }

            return tags;
        }

        _errors.Add(entry.Value, $"'tags' is {entry.Value.Kind}", "a list of tags");
        return [];
    }

    /// <summary>Reads an optional value. Returns null if it is missing or empty.</summary>
    private string? Optional(YamlEntry? entry) =>
        entry is null or { Value: YamlScalar { IsNull: true } }
            ? null
            : _scalars.Text(entry, "text, or nothing");

    private void CheckConsistency(YamlNode root, ImmutableArray<ClusterNode>.Builder nodes)
    {
        if (_errors.HasErrors)
        {
            return;
        }

        if (!nodes.Any(node => node.Roles.HasFlag(NodeRoles.Worker)))
        {
            _errors.Add(root, "no node is a worker", "a 'spec' with the worker role");
        }

        if (!nodes.Any(node => node.Roles.HasFlag(NodeRoles.Master)))
        {
            _errors.Add(root, "no node is a master", "a 'spec' with the master role");
        }

        CheckSharedAddresses(root, nodes);
    }

    private void CheckSharedAddresses(YamlNode root, ImmutableArray<ClusterNode>.Builder nodes)
    {
        const string Expected = "a different one for each";
        var listeners = nodes.ToLookup(node =>
            HostNames.EndpointOf(node.Address.Host, node.Address.Port)
        );
        foreach (var twice in listeners.Where(group => group.Count() > 1))
        {
            var ids = string.Join(" and ", twice.Select(node => node.Id));
            var message = $"the nodes {ids} have the same 'addr'";
            if (twice.CountBy(node => node.Address.Host).Any(spelling => spelling.Value > 1))
            {
                _errors.Add(root, message, Expected);
            }
            else
            {
                // Released versions start the first of these nodes.
                _errors.AddIneffective(root, message, Expected);
            }
        }

        foreach (var node in nodes.Where(node => node.HttpAddress is not null))
        {
            var url = new Uri(node.HttpAddress!);
            foreach (var other in listeners[HostNames.EndpointOf(url)])
            {
                _errors.AddIneffective(
                    root,
                    $"'http' of node {node.Id} is the 'addr' of node {other.Id}",
                    "a different port for each"
                );
            }
        }
    }
}
