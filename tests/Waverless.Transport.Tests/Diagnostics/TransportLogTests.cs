using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Waverless.Contracts.Messaging;
using Waverless.Messaging;
using Waverless.Transport.Contracts;
using Waverless.Transport.Peers;

namespace Waverless.Transport.Diagnostics;

/// <summary>A node that starts late or stops causes no warning in the logs of the other nodes.</summary>
public sealed class TransportLogTests : IAsyncDisposable
{
    private readonly WirePlace _place = new(TransportKind.Tcp);
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow.AddMinutes(1));
    private readonly Entries _log = new();

    public ValueTask DisposeAsync() => _place.DisposeAsync();

    [Fact]
    public async Task A_node_that_stays_unreachable_causes_one_warning()
    {
        await using var transport = await StartAsync(1);
        var absent = _place.Nowhere(new(2));

        for (var attempt = 0; attempt < 4; attempt++)
        {
            using var reply = await SendAsync(transport, absent);
            Assert.Equal(TransportErrorCode.Unreachable, reply.Error?.Code);
            _time.Advance(Peer.WarningDelay / 2);
        }

        Assert.Equal(
            [LogLevel.Information, LogLevel.Debug, LogLevel.Warning, LogLevel.Debug],
            _log.LevelsOf(LogId.NodeUnreachable)
        );
    }

    [Fact]
    public async Task A_connection_to_an_unexpected_node_causes_a_warning_at_once()
    {
        await using var transport = await StartAsync(1);
        await using var other = await StartAsync(2);

        using var reply = await SendAsync(transport, new(new(3), "127.0.0.1", other.Local.Port));

        Assert.Equal([LogLevel.Warning], _log.LevelsOf(LogId.NodeUnreachable));
    }

    [Fact]
    public async Task A_client_that_disconnects_during_the_handshake_causes_no_warning()
    {
        await using var transport = await StartAsync(1);
        using var client = new TcpClient("127.0.0.1", transport.Local.Port);
        var stream = client.GetStream();

        client.Client.Shutdown(SocketShutdown.Send);
        await stream.CopyToAsync(Stream.Null, TestContext.Current.CancellationToken);

        Assert.Equal([LogLevel.Debug], _log.LevelsOf(LogId.ConnectionRefused));
    }

    private static ValueTask<TransportReply> SendAsync(ITransport from, NodeAddress to) =>
        from.SendAsync(
            to,
            new TransportMessage(1, Bytes.Of(1)),
            TestContext.Current.CancellationToken
        );

    private async Task<ITransport> StartAsync(uint node)
    {
        var transport = ClusterTransport.Create(
            new TransportOptions
            {
                Identity = _place.Authority.Issue(WirePlace.Cluster, new(node)),
                Kind = TransportKind.Tcp,
                Listen = new IPEndPoint(IPAddress.Loopback, 0),
                Limits = WirePlace.TestLimits,
                Time = _time,
                Logger = _log,
            }
        );
        await transport.ListenAsync(new TestHandler(), TestContext.Current.CancellationToken);
        return transport;
    }

    private sealed class Entries : TextLog
    {
        private readonly ConcurrentQueue<(int Id, LogLevel Level)> _entries = new();

        public IEnumerable<LogLevel> LevelsOf(int id) =>
            _entries.Where(entry => entry.Id == id).Select(entry => entry.Level);

        protected override void Hear(LogLevel level, int id, string text, Exception? exception) =>
            _entries.Enqueue((id, level));
    }
}
