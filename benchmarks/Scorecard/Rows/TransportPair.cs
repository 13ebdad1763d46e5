using System.Buffers;
using Waverless.Cluster;
using Waverless.Messaging;
using Waverless.Transport;
using Waverless.Transport.Identity;

namespace Scorecard.Rows;

/// <summary>Two nodes in this process that are connected over the loopback address.</summary>
internal sealed class TransportPair : IAsyncDisposable, ITransportHandler
{
    public const string Cluster = "scorecard";
    private readonly ClusterAuthority _authority = ClusterAuthority.Create(Cluster);
    private readonly ITransport _one;
    private readonly ITransport _two;

    private TransportPair(TransportKind kind)
    {
        _one = Make(kind, 1);
        _two = Make(kind, 2);
    }

    public ITransport One => _one;

    public NodeAddress Two => _two.Local;

    private bool IsOnNamedProtocol =>
        ((WireTransport)_one).Connections.Any(peer => peer.Choice.Protocol == _one.Name);

    public static async Task<TransportPair> StartAsync(TransportKind kind)
    {
        var pair = new TransportPair(kind);
        await pair._one.ListenAsync(pair, default);
        await pair._two.ListenAsync(pair, default);

        // TCP can connect first in a new process. The rows must measure the protocol that they name.
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (await pair.AskAsync() != 0 || !pair.IsOnNamedProtocol)
        {
            await Task.Delay(10, timeout.Token);
        }

        return pair;
    }

    /// <summary>Sends an empty request. Returns 1 if it failed, otherwise 0.</summary>
    public async ValueTask<long> AskAsync()
    {
        using var reply = await _one.SendAsync(
            Two,
            new TransportMessage(1, ReadOnlySequence<byte>.Empty),
            default
        );
        return reply.Error is null ? 0 : 1;
    }

    public ValueTask<TransportReply> OnRequestAsync(
        NodeId from,
        TransportMessage message,
        CancellationToken ct
    ) => ValueTask.FromResult(new TransportReply(ReadOnlySequence<byte>.Empty));

    public ValueTask OnPostAsync(NodeId from, TransportMessage message) => ValueTask.CompletedTask;

    /// <summary>Reads the whole stream and confirms it.</summary>
    public async ValueTask OnStreamAsync(TransportStream stream, CancellationToken ct)
    {
        while (true)
        {
            var read = await stream.Input.ReadAsync(ct);
            stream.Input.AdvanceTo(read.Buffer.End);
            if (read.IsCompleted)
            {
                break;
            }
        }

        await stream.Output.WriteAsync(new byte[1], ct);
        await stream.Output.CompleteAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _one.DisposeAsync();
        await _two.DisposeAsync();
        _authority.Dispose();
    }

    private ITransport Make(TransportKind kind, uint node) =>
        ClusterTransport.Create(
            new TransportOptions
            {
                Identity = _authority.Issue(Cluster, new NodeId(node)),
                Kind = kind,
            }
        );
}
