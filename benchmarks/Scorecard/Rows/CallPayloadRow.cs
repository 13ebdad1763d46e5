using System.Diagnostics;
using Google.Protobuf;
using Waverless.Cluster;
using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Peers;
using Waverless.Messaging;
using Waverless.Transport;
using Waverless.Transport.Identity;

namespace Scorecard.Rows;

/// <summary>
/// Calls between nodes with the largest payload that fits into one message. Baseline: the payload is
/// copied into the message, and out of the buffer of the transport before it is decoded.
/// </summary>
internal sealed class CallPayloadRow : IRow
{
    private const int Rounds = 15;
    private const int RoundCalls = 2_000;
    private const int PayloadBytes = 64 * 1024;
    private const string Against = "the payload is copied into the message; both over TCP";

    private readonly byte[] _payload = new byte[PayloadBytes];

    public string Name => "call-payload";

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var authority = ClusterAuthority.Create(TransportPair.Cluster);
        var requests = new PeerRequests();
        requests.OnRequest(
            ClusterMessages.Call,
            CallRequest.Parser,
            (_, call, _, _) =>
                new(PeerCodec.Reply(new CallReply { Status = (uint)call.Payload.Length }))
        );
        await using var one = await StartAsync(authority, 1, requests);
        await using var two = await StartAsync(authority, 2, requests);
        await using var three = await StartAsync(authority, 3, new Copying(requests));
        var peers = new PeerClient(one, new PeerDirectory([two.Local, three.Local]), new NodeId(1));
        var errors = 0L;

        var rounds = await Comparison.RunAsync(Rounds, BesideAsync, WithinAsync);
        var before = GC.GetTotalAllocatedBytes(precise: true);
        await BesideAsync();
        var between = GC.GetTotalAllocatedBytes(precise: true);
        await WithinAsync();
        var after = GC.GetTotalAllocatedBytes(precise: true);
        var ours = (between - before) / (double)RoundCalls;
        var theirs = (after - between) / (double)RoundCalls;
        return
        [
            Line.From("call with 64 KiB", "us", rounds, Bar.RatioAtMost(1), Against, errors),
            new(
                "allocated per call with 64 KiB",
                "B",
                ours,
                theirs,
                ours / theirs,
                Bar.RatioAtMost(1.05),
                Against,
                errors
            ),
        ];

        Task<double> BesideAsync() =>
            TimeAsync(
                two.Local.Id,
                new CallRequest { HasPayload = true },
                new BytesField(CallRequest.PayloadFieldNumber, new(_payload))
            );

        Task<double> WithinAsync()
        {
            var payload = UnsafeByteOperations.UnsafeWrap(_payload);
            var call = new CallRequest { HasPayload = true, Payload = payload };
            return TimeAsync(three.Local.Id, call, default);
        }

        async Task<double> TimeAsync(NodeId to, CallRequest call, BytesField payload)
        {
            var began = Stopwatch.GetTimestamp();
            for (var i = 0; i < RoundCalls; i++)
            {
                var response = await peers.RequestAsync(
                    to,
                    ClusterMessages.Call,
                    call,
                    CallReply.Parser,
                    TimeSpan.FromSeconds(30),
                    default,
                    payload: payload
                );
                errors += response.Reply?.Status == PayloadBytes ? 0 : 1;
            }

            return Stopwatch.GetElapsedTime(began).TotalMicroseconds / RoundCalls;
        }
    }

    private static async Task<ITransport> StartAsync(
        ClusterAuthority authority,
        uint node,
        ITransportHandler handler
    )
    {
        var transport = ClusterTransport.Create(
            new TransportOptions
            {
                Identity = authority.Issue(TransportPair.Cluster, new NodeId(node)),
                Kind = TransportKind.Tcp,
            }
        );
        await transport.ListenAsync(handler, default);
        return transport;
    }

    /// <summary>A handler that does not read requests at once, so that it gets copies.</summary>
    private sealed class Copying(ITransportHandler inner) : ITransportHandler
    {
        public ValueTask<TransportReply> OnRequestAsync(
            NodeId from,
            TransportMessage message,
            CancellationToken ct
        ) => inner.OnRequestAsync(from, message, ct);

        public ValueTask OnPostAsync(NodeId from, TransportMessage message) =>
            inner.OnPostAsync(from, message);

        public ValueTask OnStreamAsync(TransportStream stream, CancellationToken ct) =>
            inner.OnStreamAsync(stream, ct);
    }
}
