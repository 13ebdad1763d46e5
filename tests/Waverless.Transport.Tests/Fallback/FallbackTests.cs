using System.Collections.Concurrent;
using System.Net;
using Waverless.Contracts.Messaging;
using Waverless.Messaging;
using Waverless.Transport.Diagnostics;
using Waverless.Transport.Identity;
using Waverless.Transport.Peers;
using Waverless.Transport.Wires;

namespace Waverless.Transport.Fallback;

/// <summary>The choice between QUIC and TCP. No test can succeed by waiting for a timeout.</summary>
public sealed class FallbackTests : IAsyncDisposable
{
    private static readonly TransportLimits Limits = new()
    {
        HandshakeTimeout = TimeSpan.FromMinutes(10),
        DeadAfter = TimeSpan.FromMinutes(10),
        RequestTimeout = TimeSpan.FromMinutes(2),
        BackoffFirst = TimeSpan.FromMilliseconds(2),
        BackoffLongest = TimeSpan.FromMilliseconds(5),
    };

    private readonly ClusterAuthority _authority = ClusterAuthority.Create("test");
    private readonly TestPath _udp = new("quic");
    private readonly TestPath _tcp = new("tcp");
    private readonly TestHandler _handler = new();
    private readonly MeterBoard _board = new();
    private readonly ConcurrentQueue<long> _posts = new();
    private readonly List<WireTransport> _nodes = [];

    public FallbackTests() =>
        _handler.Post = (_, message) =>
        {
            _posts.Enqueue(Bytes.Number(message.Body));
            return default;
        };

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes)
        {
            await node.DisposeAsync();
        }

        _board.Dispose();
        _authority.Dispose();
    }

    [Theory]
    [InlineData(TransportKind.Automatic, "quic preferred", "quic preferred")]
    [InlineData(TransportKind.Quic, "quic preferred", "quic configured")]
    [InlineData(TransportKind.Tcp, "tcp peer_tcp_only", "tcp configured")]
    public async Task A_node_with_both_protocols_connects_to_every_kind_of_node(
        TransportKind kind,
        string there,
        string back
    )
    {
        var (one, two) = (await StartAsync(1), await StartAsync(2, kind));

        await AskAsync(one, two);
        await AskAsync(two, one);

        await UntilAsync(one, there);
        await UntilAsync(two, back);
        await Eventually.HoldsAsync(() => _udp.OpenLinks + _tcp.OpenLinks == 2);
    }

    [Fact]
    public async Task A_configured_protocol_has_no_fallback()
    {
        var (one, two) = (await StartAsync(1, TransportKind.Quic), await StartAsync(2));
        _udp.IsRejecting = true;

        Assert.Equal(TransportErrorCode.Unreachable, (await FailAsync(one, two)).Code);
        Assert.Equal(0, _tcp.Dials);
    }

    [Fact]
    public async Task Rejected_udp_is_reported_and_retried_until_it_works()
    {
        var (one, two) = (await StartAsync(1), await StartAsync(2));
        _udp.IsRejecting = true;

        await AskAsync(one, two);

        await UntilAsync(one, "tcp quic_failed");
        Assert.Contains(
            "quic was refused",
            one.Connections.Single().Choice.Text,
            StringComparison.Ordinal
        );
        Assert.Equal(1, _board.Sum("waverless.transport.peers protocol=tcp reason=quic_failed"));
        _udp.IsRejecting = false;
        await UntilAsync(one, "quic preferred");
        await Eventually.HoldsAsync(() => _tcp.OpenLinks == 0);
    }

    [Theory]
    [InlineData(true, "tcp quic_pending")]
    [InlineData(false, "quic preferred")]
    public async Task A_node_that_starts_late_is_reached_while_one_protocol_is_dropped(
        bool isUdp,
        string expected
    )
    {
        var (one, two) = (await StartAsync(1), await StartAsync(2));
        var (dropped, open) = isUdp ? (_udp, _tcp) : (_tcp, _udp);
        dropped.Drop();
        open.IsRejecting = true;

        var request = AskAsync(one, two);
        await Eventually.HoldsAsync(() => open.Dials > 1);
        open.IsRejecting = false;

        await request;
        await UntilAsync(one, expected);
    }

    [Fact]
    public async Task The_error_for_an_unreachable_node_names_both_protocols()
    {
        var (one, two) = (await StartAsync(1), await StartAsync(2));
        _udp.IsRejecting = _tcp.IsRejecting = true;

        var error = await FailAsync(one, two);

        Assert.Equal(TransportErrorCode.Unreachable, error.Code);
        Assert.EndsWith(
            "tcp was refused (TCP); quic was refused (QUIC).",
            error.Message,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("none")]
    [InlineData("udp")]
    [InlineData("tcp")]
    public async Task A_foreign_certificate_is_reported_whichever_protocol_is_dropped(
        string dropped
    )
    {
        using var other = ClusterAuthority.Create("test");
        var (one, two) = (await StartAsync(1), await StartAsync(2, authority: other));
        if (dropped != "none")
        {
            (dropped == "udp" ? _udp : _tcp).Drop();
        }

        Assert.Equal(TransportErrorCode.NotTrusted, (await FailAsync(one, two)).Code);
    }

    [Fact]
    public async Task Requests_and_streams_survive_the_change_to_quic()
    {
        var (one, two) = await StartOnTcpAsync();
        var answer = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _handler.Request = async (_, message, _) =>
        {
            await (Bytes.Number(message.Body) == 2 ? answer.Task : Task.CompletedTask);
            return Bytes.Reply(message.Body);
        };
        var slow = AskAsync(one, two, 2);
        var stream = await one.ConnectAsync(two.Local, 1, default);
        var load = Task.Run(async () =>
        {
            while (!answer.Task.IsCompleted)
            {
                await AskAsync(one, two);
            }
        });

        _udp.Restore();
        await UntilAsync(one, "quic preferred");
        await PostAndWaitAsync(one, two, 1);
        answer.SetResult();
        await Task.WhenAll(slow, load);
        await stream.Output.WriteAsync(new byte[1_000]);
        await stream.Output.CompleteAsync();

        Assert.Equal(1_000, await LengthAsync(stream));
        await stream.DisposeAsync();
        await Eventually.HoldsAsync(() => _tcp.OpenLinks == 0);
    }

    [Fact]
    public async Task A_stream_that_the_sender_has_closed_can_be_read_after_the_change_to_quic()
    {
        var (one, two) = await StartOnTcpAsync();
        var length = -1L;
        _handler.Stream = async (stream, _) =>
        {
            await Eventually.HoldsAsync(() => _posts.Count == 20);
            length = await LengthAsync(stream);
        };
        await using (var stream = await one.ConnectAsync(two.Local, 1, default))
        {
            await stream.Output.WriteAsync(new byte[1_000]);
            await stream.Output.CompleteAsync();
        }

        _udp.Restore();
        await UntilAsync(one, "quic preferred");
        for (var number = 0; number < 20; number++)
        {
            await PostAndWaitAsync(one, two, number);
        }

        await Eventually.HoldsAsync(() => _tcp.OpenLinks == 0);
        Assert.Equal(1_000, length);
    }

    [Fact]
    public async Task Posts_over_quic_wait_for_earlier_posts_over_tcp()
    {
        var (one, two) = await StartOnTcpAsync();
        await PostAndWaitAsync(one, two, 1);
        _tcp.Drop();
        _tcp.IsRejecting = true;
        await PostAsync(one, two, 2);

        _udp.Restore();
        await UntilAsync(one, "quic preferred");
        await PostAsync(one, two, 3);
        await AskAsync(one, two);
        _tcp.Restore();

        await PostAndWaitAsync(one, two, 4);
        Assert.Equal([1, 2, 3, 4], _posts);
    }

    [FullRunFact]
    public async Task A_stalled_quic_connection_is_replaced_and_its_late_posts_are_dropped()
    {
        var (one, two) = (await StartAsync(1), await StartAsync(2));
        _tcp.IsRejecting = true;
        await PostAndWaitAsync(one, two, 1);

        _udp.Drop();
        await PostAsync(one, two, 2);
        var inTransit = AskAsync(one, two);
        _tcp.IsRejecting = false;
        await UntilAsync(one, "tcp quic_failed");
        await AskAsync(one, two);
        await PostAndWaitAsync(one, two, 3);
        _udp.Restore();

        await inTransit;
        await UntilAsync(one, "quic preferred");
        await Eventually.HoldsAsync(() => (_udp.OpenLinks, _tcp.OpenLinks) == (1, 0));
        await PostAndWaitAsync(one, two, 4);
        Assert.Equal([1, 3, 4], _posts);
    }

    [Fact]
    public async Task A_quic_connection_ends_when_a_later_run_of_the_other_node_connects()
    {
        var (one, two) = (await StartAsync(1), await StartAsync(2, TransportKind.Quic));
        await AskAsync(one, two);
        await AskAsync(two, one);
        Assert.Single(one.Connections);

        await AskAsync(await StartAsync(2, TransportKind.Quic), one);

        Assert.Empty(one.Connections);
    }

    [FullRunFact]
    public async Task The_protocol_does_not_change_while_too_many_replaced_links_have_streams()
    {
        var (one, two) = await StartOnTcpAsync();
        List<TransportStream> streams = [];
        while (streams.Count < RetiredLink.PerPeerMax)
        {
            streams.Add(await one.ConnectAsync(two.Local, 1, default));
            _tcp.IsRejecting = true;
            _udp.Restore();
            await UntilAsync(one, "quic preferred");
            streams.Add(await one.ConnectAsync(two.Local, 1, default));
            _udp.Drop();
            _tcp.IsRejecting = false;
            await UntilAsync(one, "tcp quic_failed");
        }

        _udp.Restore();
        for (var number = 0; number < 40; number++)
        {
            await PostAndWaitAsync(one, two, number);
        }

        Assert.Equal("tcp", one.Connections.Single().Choice.Protocol);
        await streams[0].DisposeAsync();
        await UntilAsync(one, "quic preferred");
    }

    [Theory]
    [InlineData(2, "quic preferred")]
    [InlineData(WireSet.PortAttemptsMax, "tcp peer_tcp_only")]
    public async Task A_node_tries_other_ports_if_udp_ports_are_in_use(int used, string expected)
    {
        var one = await StartAsync(1);
        _udp.PortsInUse = used;

        await AskAsync(one, await StartAsync(2));

        await UntilAsync(one, expected);
    }

    [Fact]
    public async Task A_node_that_listens_on_all_addresses_accepts_tcp_over_ipv4()
    {
        Assert.SkipUnless(System.Net.Sockets.Socket.OSSupportsIPv6, "The machine has no IPv6.");
        await AskAsync(
            await StartAsync(1),
            await StartAsync(2, TransportKind.Tcp, address: IPAddress.IPv6Any)
        );
    }

    [Fact]
    public async Task Only_connected_nodes_count_towards_the_limit_of_nodes()
    {
        var one = await StartAsync(1, TransportKind.Tcp, limits: Limits with { PeersMax = 1 });
        var (two, three) = (await StartAsync(2), await StartAsync(3));
        await AskAsync(one, two);
        Assert.Equal(TransportErrorCode.Overloaded, (await FailAsync(one, three)).Code);
        await AskAsync(one, two);

        await two.DisposeAsync();
        await Eventually.HoldsAsync(() => !one.Connections.Any());

        await AskAsync(one, three);
    }

    private static Task UntilAsync(WireTransport node, string expected) =>
        Eventually.HoldsAsync(
            () =>
                node.Connections.Any(peer =>
                    $"{peer.Choice.Protocol} {peer.Choice.Reason}" == expected
                ),
            () => string.Join(", ", node.Connections),
            expected
        );

    private static async Task AskAsync(WireTransport from, WireTransport to, long number = 1)
    {
        using var reply = await from.SendAsync(to.Local, new(1, Bytes.Of(number)), default);
        Assert.Null(reply.Error);
        Assert.Equal(number, Bytes.Number(reply.Body));
    }

    private static async Task<TransportError> FailAsync(WireTransport from, WireTransport to)
    {
        using var reply = await from.SendAsync(to.Local, new(1, Bytes.Of(1)), default);
        return Assert.IsType<TransportError>(reply.Error);
    }

    private static async Task PostAsync(WireTransport from, WireTransport to, long number) =>
        Assert.Null(await from.PostAsync(to.Local, new(1, Bytes.Of(number)), default));

    private static async Task<long> LengthAsync(TransportStream stream)
    {
        using var copy = new MemoryStream();
        await stream.Input.CopyToAsync(copy);
        return copy.Length;
    }

    private async Task PostAndWaitAsync(WireTransport from, WireTransport to, long number)
    {
        await PostAsync(from, to, number);
        await Eventually.HoldsAsync(() => _posts.Contains(number));
    }

    private async Task<(WireTransport, WireTransport)> StartOnTcpAsync()
    {
        var (one, two) = (await StartAsync(1), await StartAsync(2));
        _udp.Drop();
        await AskAsync(one, two);
        return (one, two);
    }

    private async Task<WireTransport> StartAsync(
        uint id,
        TransportKind kind = TransportKind.Automatic,
        ClusterAuthority? authority = null,
        IPAddress? address = null,
        TransportLimits? limits = null
    )
    {
        var options = new TransportOptions
        {
            Identity = (authority ?? _authority).Issue("test", new(id)),
            Listen = new(address ?? IPAddress.Loopback, 0),
            AdvertisedHost = "127.0.0.1",
            Limits = limits ?? Limits,
            Meters = id == 1 ? _board : null,
        };
        WireSet wires = kind switch
        {
            TransportKind.Quic => new(options, ProtocolChoice.OnlyQuic, _udp.Create),
            TransportKind.Tcp => new(options, ProtocolChoice.OnlyTcp, _tcp.Create),
            _ => new(options, ProtocolChoice.Preferred, _udp.Create, _tcp.Create),
        };
        var node = new WireTransport(options, wires);
        _nodes.Add(node);
        await node.ListenAsync(_handler, default);
        return node;
    }
}
