using Waverless.Contracts.Messaging;
using Waverless.Messaging;
using Waverless.Transport.Contracts;
using Waverless.Transport.Identity;
using Waverless.Transport.Protocol;
using Waverless.Transport.Protocol.Protos;

namespace Waverless.Transport.Serving;

public sealed class SessionTests
{
    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public void Streams_are_handled_only_until_the_session_ends(bool hasEnded, int expected)
    {
        var streams = 0;
        var handler = new TestHandler
        {
            Stream = (_, _) =>
            {
                streams++;
                return default;
            },
        };
        var hello = new Hello { Purpose = Purpose.Stream, MessageBytesMax = 1_000 };
        var session = Start(handler, hello);
        if (hasEnded)
        {
            session.End(TransportErrorCode.ConnectionLost, "The test has ended it.");
        }

        session.Serve(new BufferChannel([], pieceMax: 1), hello);

        Assert.Equal(expected, streams);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Ending_the_session_as_a_handler_starts_cancels_every_handler(int endsAt)
    {
        var handler = new TestHandler();
        var hello = new Hello { Purpose = Purpose.Requests, MessageBytesMax = 1_000 };
        var session = Start(handler, hello);
        List<CancellationToken> tokens = [];
        handler.Request = async (_, _, ct) =>
        {
            tokens.Add(ct);
            if (tokens.Count == endsAt)
            {
                session.End(TransportErrorCode.ConnectionLost, "The test has ended it.");
            }

            await Task.Delay(Timeout.Infinite, ct);
            return default;
        };

        byte[] requests = [.. Request(1), .. Request(2), .. Request(3)];
        session.Serve(new BufferChannel(requests, requests.Length), hello);

        Assert.Equal([true, true, true], tokens.Select(token => token.IsCancellationRequested));
        await Eventually.HoldsAsync(() => session.Requests.Count == 0);
    }

    private static Session Start(TestHandler handler, Hello hello)
    {
        using var authority = ClusterAuthority.Create(WirePlace.Cluster);
        var node = new TransportNode(
            new TransportOptions { Identity = authority.Issue(WirePlace.Cluster, new(2)) }
        );
        return new Session(node, handler, new(1), hello, new PeerPosts(), static _ => { });
    }

    private static byte[] Request(ulong id)
    {
        var header = new byte[FramePrefix.HeaderBytesMax];
        var length = new Protocol.RequestHeader(id, 7, 60_000, default).Write(header);
        var prefix = new byte[FramePrefix.Length];
        new FramePrefix(FrameType.Request, length, 0).Write(prefix);
        return [.. prefix, .. header[..length]];
    }
}
