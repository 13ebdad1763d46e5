using System.Buffers;
using Waverless.Messaging;
using Waverless.Transport.Diagnostics;
using Waverless.Transport.Lanes;
using Waverless.Transport.Protocol;
using Waverless.Transport.Wires;

namespace Waverless.Transport.Serving;

/// <summary>Receives one-way messages on a channel.</summary>
internal sealed class ServingPosts(
    Session session,
    PeerPosts mutex,
    WireChannel channel,
    ulong generation
) : IFrameSink
{
    public void OnReceived() { }

    public async ValueTask OnFrameAsync(Frame frame)
    {
        if (frame.Type == FrameType.Ping)
        {
            // Frames are handled in order, so the reply confirms all earlier messages.
            var pong = new byte[FramePrefix.Length];
            new FramePrefix(FrameType.Pong, 0, 0).Write(pong);
            await channel.WriteAsync(pong, session.Stopping);
            return;
        }

        if (
            frame.Type != FrameType.Post
            || !RequestHeader.TryRead(frame.Header.Span, out var header)
        )
        {
            throw new WireException(
                TransportErrorCode.Malformed,
                $"unexpected frame {frame.Type} on a channel for one-way messages, "
                    + "or its header cannot be read"
            );
        }

        await mutex.WaitAsync(session.Stopping);
        try
        {
            if (!mutex.TryAdvance(session.BootId, generation))
            {
                session.Node.Metrics.ReceiveRejected(TransportErrorCode.ConnectionLost);
                return;
            }

            await session.Handler.OnPostAsync(
                session.Peer,
                new TransportMessage(
                    header.Kind,
                    new ReadOnlySequence<byte>(frame.Body),
                    Trace: header.Trace
                )
            );
        }
        catch (Exception e)
        {
            Log.HandlerFailed(session.Node.Logger, e, header.Kind, session.Peer);
        }
        finally
        {
            mutex.Release();
        }
    }

    public ValueTask OnIdleAsync() => ValueTask.CompletedTask;
}
