using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Waverless.Cluster;

namespace Waverless.Transport.Joining;

/// <summary>
/// One-time token with which a node joins a cluster. Keep its text secret: until the token is used
/// or expires, anyone with the text can join as this node.
/// </summary>
internal sealed class JoinToken
{
    private const string Prefix = "wvl1";
    private const int IdBytes = 12;
    private const int SecretBytes = 32;
    private const int TextCharsMax = 256;

    private readonly byte[] _secret;
    private readonly byte[] _authority;

    private JoinToken(string id, NodeId node, byte[] secret, byte[] authority) =>
        (Id, Node, _secret, _authority) = (id, node, secret, authority);

    /// <summary>Id of the token. It is not secret.</summary>
    public string Id { get; }

    /// <summary>Id that the joining node will get.</summary>
    public NodeId Node { get; }

    /// <summary>
    /// SHA-256 hash of the authority's certificate, with which the joining node verifies the
    /// cluster.
    /// </summary>
    public ReadOnlyMemory<byte> AuthorityFingerprint => _authority;

    internal byte[] Key => SHA256.HashData(_secret);

    /// <summary>Returns the token as text: <c>wvl1</c> and four parts, separated by dots.</summary>
    public override string ToString() =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{Prefix}.{Id}.{Node}.{Base64Url.EncodeToString(_secret)}.{Base64Url.EncodeToString(_authority)}"
        );

    /// <summary>Parses a token. Returns null if the text is not a valid token.</summary>
    /// <param name="text">Text that <see cref="ToString"/> returned.</param>
    public static JoinToken? TryParse(string? text)
    {
        var parts = text is { Length: <= TextCharsMax } ? text.Trim().Split('.') : [];
        return
            parts.Length == 5
            && parts[0] == Prefix
            && parts[1].Length > 0
            && uint.TryParse(
                parts[2],
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out var node
            )
            && node > 0
            && Decode(parts[3], SecretBytes) is { } secret
            && Decode(parts[4], SHA256.HashSizeInBytes) is { } authority
            ? new JoinToken(parts[1], new NodeId(node), secret, authority)
            : null;
    }

    internal static JoinToken Create(NodeId node, byte[] authority) =>
        new(
            Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(IdBytes)),
            node,
            RandomNumberGenerator.GetBytes(SecretBytes),
            SHA256.HashData(authority)
        );

    private static byte[]? Decode(string text, int length)
    {
        var bytes = new byte[length];
        var utf8 = Encoding.UTF8.GetBytes(text);
        var status = Base64Url.DecodeFromUtf8(utf8, bytes, out _, out var written);
        return status == System.Buffers.OperationStatus.Done && written == length ? bytes : null;
    }
}
