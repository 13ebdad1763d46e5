using Google.Protobuf;
using Waverless.Cluster;
using Waverless.Messaging;
using Waverless.Transport.Protocol.Protos;
using Waverless.Transport.Wires;

namespace Waverless.Transport.Protocol;

/// <summary>
/// Reads and writes the first frames of a channel, which identify the nodes and the channel's
/// purpose.
/// </summary>
internal static class Handshake
{
    public const int MagicLength = 4;
    private const int BootIdBytesMax = 64;

    /// <summary>First bytes of each channel.</summary>
    public static ReadOnlySpan<byte> Magic => "WVLS"u8;

    /// <summary>
    /// Identifies this node on a new channel and returns the other node's response. Leaves all data
    /// after the response unread.
    /// </summary>
    /// <exception cref="WireException">
    /// The other node rejected the channel, or the connection was lost.
    /// </exception>
    public static async Task<Welcome> OpenAsync(
        WireChannel channel,
        Hello hello,
        CancellationToken ct
    )
    {
        await channel.WriteAsync(Encode(FrameType.Hello, hello, Magic), ct);
        var (type, header) = await ReadAsync(channel, ct);
        switch (type)
        {
            case FrameType.Welcome:
                var welcome = Parse(Welcome.Parser, header);
                return welcome.Node == hello.ExpectedNode
                    ? welcome
                    : throw new WireException(
                        TransportErrorCode.NotTrusted,
                        $"node {welcome.Node} answered, expected {hello.ExpectedNode}"
                    );
            case FrameType.Reject:
                var reject = Parse(Reject.Parser, header);
                var code = (TransportErrorCode)reject.Code;
                throw new WireException(
                    Enum.IsDefined(code) && code != TransportErrorCode.None
                        ? code
                        : TransportErrorCode.Malformed,
                    $"the node rejected the connection: {reject.Message}"
                );
            default:
                throw Malformed($"unexpected frame {type} before the handshake");
        }
    }

    /// <summary>Reads and checks the first frame of a channel that another node opened.</summary>
    /// <exception cref="WireException">
    /// The channel must be rejected, with the exception's code.
    /// </exception>
    public static async Task<Hello> ReceiveAsync(
        WireChannel channel,
        TransportNode node,
        CancellationToken ct
    )
    {
        var magic = new byte[MagicLength];
        await channel.ReadExactlyAsync(magic, ct);
        if (!magic.AsSpan().SequenceEqual(Magic))
        {
            throw Malformed($"the channel starts with {Convert.ToHexString(magic)}");
        }

        var (type, header) = await ReadAsync(channel, ct);
        var hello =
            type == FrameType.Hello
                ? Parse(Hello.Parser, header)
                : throw Malformed($"unexpected frame {type} before the handshake");
        Check(hello, channel.Peer, node);
        await CheckRegisteredAsync(channel, node, ct);
        return hello;
    }

    /// <summary>Checks that the other node is in this node's registry, if this node has one.</summary>
    /// <exception cref="WireException">
    /// The other node is not registered, or the registry cannot be read.
    /// </exception>
    public static async ValueTask CheckRegisteredAsync(
        WireChannel channel,
        TransportNode node,
        CancellationToken ct
    )
    {
        if (node.Options.Identity.Current.Registry is not { } registry)
        {
            return;
        }

        if (!await registry.ContainsAsync(channel.Peer, channel.Certificate!, ct))
        {
            throw new WireException(
                TransportErrorCode.NotTrusted,
                $"this start of node {channel.Peer} is not registered in the database of node {node.Id}; "
                    + "one of them probably uses a copy of the database"
            );
        }
    }

    public static ValueTask AcceptAsync(
        WireChannel channel,
        TransportNode node,
        uint version,
        bool isDual,
        CancellationToken ct
    ) =>
        channel.WriteAsync(
            Encode(
                FrameType.Welcome,
                new Welcome
                {
                    Version = version,
                    IsDual = isDual,
                    Node = node.Id.Value,
                    Boot = node.BootId,
                    MessageBytesMax = (uint)node.Limits.MessageBytesMax,
                },
                default
            ),
            ct
        );

    public static ValueTask RejectAsync(
        WireChannel channel,
        TransportErrorCode code,
        string message,
        CancellationToken ct
    ) =>
        channel.WriteAsync(
            Encode(FrameType.Reject, new Reject { Code = (uint)code, Message = message }, default),
            ct
        );

    private static void Check(Hello hello, NodeId peer, TransportNode node)
    {
        var theirs = new ProtocolVersion(hello.VersionMin, hello.VersionMax);
        if (ProtocolVersion.Supported.Negotiate(theirs) is null)
        {
            throw new WireException(
                TransportErrorCode.VersionMismatch,
                $"node {node.Id} supports protocol version {ProtocolVersion.Supported}, "
                    + $"node {hello.Node} supports {theirs}"
            );
        }

        var wrong =
            hello.Node != peer.Value
                ? $"the certificate belongs to node {peer}, not to node {hello.Node}"
            : hello.ExpectedNode != node.Id.Value
                ? $"this is node {node.Id}, not node {hello.ExpectedNode}"
            : hello.Cluster != node.Cluster
                ? $"this node is in cluster '{node.Cluster}', not '{hello.Cluster}'"
            : null;
        if (wrong is not null)
        {
            throw new WireException(TransportErrorCode.NotTrusted, wrong);
        }

        if (hello.Boot.Length > BootIdBytesMax)
        {
            throw Malformed($"the boot id is too long ({hello.Boot.Length} bytes)");
        }
    }

    private static byte[] Encode(FrameType type, IMessage message, ReadOnlySpan<byte> magic)
    {
        var header = message.ToByteArray();
        var prefix = new FramePrefix(type, header.Length, 0);
        var bytes = new byte[magic.Length + prefix.FrameLength];
        magic.CopyTo(bytes);
        prefix.Write(bytes.AsSpan(magic.Length));
        header.CopyTo(bytes, magic.Length + FramePrefix.Length);
        return bytes;
    }

    private static async Task<(FrameType Type, byte[] Header)> ReadAsync(
        WireChannel channel,
        CancellationToken ct
    )
    {
        var bytes = new byte[FramePrefix.Length];
        await channel.ReadExactlyAsync(bytes, ct);
        if (!FramePrefix.TryRead(bytes, bodyBytesMax: 0, out var prefix))
        {
            throw Malformed($"the handshake starts with {Convert.ToHexString(bytes)}");
        }

        var header = new byte[prefix.HeaderLength];
        await channel.ReadExactlyAsync(header, ct);
        return (prefix.Type, header);
    }

    private static T Parse<T>(MessageParser<T> parser, byte[] header)
        where T : IMessage<T>
    {
        try
        {
            return parser.ParseFrom(header);
        }
        catch (InvalidProtocolBufferException e)
        {
            throw Malformed($"a handshake message cannot be read: {e.Message}");
        }
    }

    private static WireException Malformed(string what) => new(TransportErrorCode.Malformed, what);
}
