using System.Globalization;
using Waverless.Cluster;

namespace Waverless.Transport.Identity;

/// <summary>
/// URI that names a node in a certificate, such as <c>waverless://cluster/node/3</c>. The URI is
/// one of the certificate's subject alternative names.
/// </summary>
internal readonly record struct NodeUri(string Cluster, NodeId Node)
{
    private const string Scheme = "waverless://";
    private const string NodeSegment = "/node/";

    public override string ToString() => $"{Scheme}{Cluster}{NodeSegment}{Node}";

    public Uri ToUri() => new(ToString());

    public static NodeUri? TryParse(string text)
    {
        var middle = text.IndexOf(NodeSegment, StringComparison.Ordinal);
        return
            text.StartsWith(Scheme, StringComparison.Ordinal)
            && middle > Scheme.Length
            && uint.TryParse(
                text.AsSpan(middle + NodeSegment.Length),
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out var node
            )
            && node > 0
            ? new NodeUri(text[Scheme.Length..middle], new NodeId(node))
            : null;
    }
}
