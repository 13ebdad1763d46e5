using Google.Protobuf;
using Waverless.Cluster.Messages.Wire;
using PlacementMap = Waverless.Cluster.Placement.PlacementMap;

namespace Waverless.Cluster.Moves;

/// <summary>
/// Encodes and decodes placement maps and node records, which are stored in the cluster's metadata
/// and on disk.
/// </summary>
internal static class MapCodec
{
    public static byte[] Encode(PlacementMap map) => map.ToWire().ToByteArray();

    /// <summary>Decodes a placement map. Returns null if the bytes are invalid.</summary>
    public static PlacementMap? Decode(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return PlacementMap.FromWire(Messages.Wire.PlacementMap.Parser.ParseFrom(bytes));
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    /// <summary>Decodes a node record. Returns null if the bytes are invalid.</summary>
    public static MemberEntry? DecodeMember(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return MemberEntry.Parser.ParseFrom(bytes);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    public static MemberEntry Entry(ClusterNode node, MemberEntry.Types.State state)
    {
        var entry = new MemberEntry
        {
            Node = node.Id.Value,
            Host = node.Address.Host,
            Port = (uint)node.Address.Port,
            Roles = (uint)node.Roles,
            Weight = node.Weight,
            HttpAddress = node.HttpAddress ?? "",
            State = state,
        };
        entry.Tags.AddRange(node.Tags);
        return entry;
    }

    public static ClusterNode Node(MemberEntry entry) =>
        new(
            new Messaging.NodeAddress(new NodeId(entry.Node), entry.Host, (int)entry.Port),
            (NodeRoles)entry.Roles
        )
        {
            Weight = entry.Weight,
            Tags = [.. entry.Tags],
            HttpAddress = entry.HttpAddress.Length == 0 ? null : entry.HttpAddress,
        };
}
