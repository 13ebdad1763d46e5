using System.Net;
using System.Net.Sockets;
using Waverless.Cluster;
using Waverless.Contracts.Messaging;
using Waverless.Messaging;
using Waverless.Transport.Identity;
using Waverless.Transport.Wires;

namespace Waverless.Transport.Contracts;

/// <summary>A cluster on the loopback address with its own certificate authority.</summary>
internal sealed class WirePlace(TransportKind kind) : TransportPlace
{
    public const string Cluster = "test";

    private readonly ClusterAuthority _authority = ClusterAuthority.Create(Cluster);

    public ClusterAuthority Authority => _authority;

    /// <summary>The default limits, with the deadlines of the current test.</summary>
    public static TransportLimits TestLimits =>
        new()
        {
            HandshakeTimeout = new TransportLimits().HandshakeTimeout * TestDeadlines.Scale,
            DeadAfter = new TransportLimits().DeadAfter * TestDeadlines.Scale,
        };

    /// <summary>Time after which a silent connection counts as lost.</summary>
    public TimeSpan DeadAfter { get; init; } = TestLimits.DeadAfter;

    public TlsPolicy Tls { get; init; } = TlsPolicy.Default;

    internal override ITransport Make(
        NodeId node,
        TransportPlaceLimits limits,
        int port = 0,
        TimeSpan skew = default
    ) =>
        Make(
            _authority.Issue(Cluster, node),
            TestLimits with
            {
                MessageBytesMax = limits.MessageBytesMax,
                PeerRequestsMax = limits.PeerRequestsMax,
                PeerStreamsMax = limits.PeerStreamsMax,
                DeadAfter = DeadAfter,
            },
            port,
            new AheadClock(skew)
        );

    public ITransport Make(
        INodeIdentitySource identity,
        TransportLimits limits,
        int port = 0,
        TimeProvider? time = null
    ) =>
        ClusterTransport.Create(
            new TransportOptions
            {
                Identity = identity,
                Kind = kind,
                Tls = Tls,
                Limits = limits,
                Time = time ?? TimeProvider.System,
                Listen = new IPEndPoint(IPAddress.Loopback, port),
            }
        );

    internal override NodeAddress Nowhere(NodeId node)
    {
        var protocol = kind == TransportKind.Quic ? ProtocolType.Udp : ProtocolType.Tcp;
        var type = kind == TransportKind.Quic ? SocketType.Dgram : SocketType.Stream;
        using var socket = new Socket(AddressFamily.InterNetwork, type, protocol);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return new NodeAddress(node, "127.0.0.1", ((IPEndPoint)socket.LocalEndPoint!).Port);
    }

    public override ValueTask DisposeAsync()
    {
        _authority.Dispose();
        return base.DisposeAsync();
    }
}
