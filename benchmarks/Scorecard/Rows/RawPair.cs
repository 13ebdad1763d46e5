using Waverless.Cluster;
using Waverless.Messaging;
using Waverless.Transport;
using Waverless.Transport.Identity;
using Waverless.Transport.Wires;

namespace Scorecard.Rows;

/// <summary>
/// Baseline: one channel of the same transport with the same mutual TLS, but without the platform's
/// protocol. The other end returns all bytes, or reads the expected number and then confirms it.
/// </summary>
internal sealed class RawPair : IAsyncDisposable
{
    private const int BufferBytes = 64 * 1024;

    private readonly ClusterAuthority _authority = ClusterAuthority.Create("raw");
    private readonly WireSet _server;
    private readonly WireSet _client;
    private readonly bool _isEcho;
    private WireChannel? _channel;
    private long _expected;

    private RawPair(TransportKind kind, bool isEcho)
    {
        _isEcho = isEcho;
        _server = TransportSelection.Choose(Options(kind, 2));
        _client = TransportSelection.Choose(Options(kind, 1));
    }

    public WireChannel Channel => _channel!;

    public static async Task<RawPair> StartAsync(TransportKind kind, bool isEcho)
    {
        var pair = new RawPair(kind, isEcho);
        var port = await pair._server.ListenAsync(channel => _ = pair.ServeAsync(channel), default);
        var link = await pair._client.Preferred.DialAsync(
            new(new NodeId(2), "127.0.0.1", port),
            default
        );
        pair._channel = await link.OpenAsync(default);
        return pair;
    }

    /// <summary>
    /// Sets the number of bytes that the other end reads before it sends the confirmation.
    /// </summary>
    public void Expect(long bytes) => Volatile.Write(ref _expected, bytes);

    public async ValueTask DisposeAsync()
    {
        _channel?.Abort(TransportErrorCode.Stopped);
        await _client.DisposeAsync();
        await _server.DisposeAsync();
        _authority.Dispose();
    }

    private async Task ServeAsync(WireChannel channel)
    {
        var buffer = new byte[BufferBytes];
        var swallowed = 0L;
        try
        {
            while (await channel.ReadAsync(buffer, default) is var read and > 0)
            {
                swallowed += read;
                if (_isEcho)
                {
                    await channel.WriteAsync(buffer.AsMemory(0, read), default);
                }
                else if (swallowed >= Volatile.Read(ref _expected))
                {
                    swallowed = 0;
                    await channel.WriteAsync(new byte[1], default);
                }
            }
        }
        catch (IOException)
        {
            // The benchmark has ended.
        }
    }

    private TransportOptions Options(TransportKind kind, uint node) =>
        new() { Identity = _authority.Issue("raw", new NodeId(node)), Kind = kind };
}
