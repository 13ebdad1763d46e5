using Waverless.Cluster;

namespace Waverless.Messaging.Memory;

/// <summary>The open streams of a node. The caller must hold the network's lock.</summary>
internal sealed class MemoryStreams(MemoryNetwork network, MemoryTransportOptions options)
{
    private readonly List<StreamPair> _pairs = [];

    public Task<MemoryTransportStream> OpenAsync(
        MemoryTransport from,
        MemoryTransport to,
        NodeAddress address,
        ushort kind
    )
    {
        if (_pairs.Count >= options.StreamsMax)
        {
            var what = $"{from.Local} already has {options.StreamsMax} streams";
            throw Failure(TransportErrorCode.Overloaded, from.Local.Id, what);
        }

        var opened = new TaskCompletionSource<MemoryTransportStream>(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        void Fail(string what) =>
            opened.TrySetException(Failure(TransportErrorCode.Unreachable, from.Local.Id, what));

        network.Timeline.Schedule(
            network.Timeline.Now + options.ConnectTimeout,
            () => Fail($"{address} did not respond within {options.ConnectTimeout}")
        );
        void Break() => Fail($"{address} lost the connection before the stream was opened");

        network.Transmit(
            new MemoryPacket(from, to, kind) { Broken = Break },
            () => Accept(from, to, kind, opened, Break),
            () => Fail($"{address} is not listening")
        );
        return opened.Task;
    }

    public void Remove(StreamPair pair) => _pairs.Remove(pair);

    /// <summary>Aborts all streams to a node because the connection was reset.</summary>
    public void Disconnect(NodeId peer)
    {
        foreach (var pair in _pairs.Where(pair => pair.HasEndpoint(peer)).ToArray())
        {
            pair.Abort(peer, TransportErrorCode.ConnectionLost);
        }
    }

    /// <summary>
    /// Ends all streams because this node stops. If <paramref name="silently"/> is true, the other
    /// nodes are not notified, and their streams time out.
    /// </summary>
    public void Close(bool silently)
    {
        foreach (var pair in _pairs.ToArray())
        {
            pair.Close(this, silently);
        }

        _pairs.Clear();
    }

    public static TransportStreamException Failure(
        TransportErrorCode code,
        NodeId at,
        string what
    ) => new(new TransportError(code, at, what));

    private static void Accept(
        MemoryTransport from,
        MemoryTransport to,
        ushort kind,
        TaskCompletionSource<MemoryTransportStream> opened,
        Action broken
    )
    {
        if (to.Streams._pairs.Count >= to.Options.StreamsMax)
        {
            var what = $"{to.Local} already has {to.Options.StreamsMax} streams";
            opened.TrySetException(Failure(TransportErrorCode.Overloaded, to.Local.Id, what));
            return;
        }

        var pair = new StreamPair(from, to, kind);
        from.Streams._pairs.Add(pair);
        to.Streams._pairs.Add(pair);
        pair.Begin();
        to.Start(() => ServeAsync(to, pair.AtServer));
        to.Network.Transmit(
            new MemoryPacket(to, from, kind) { Broken = broken },
            () =>
            {
                if (!opened.TrySetResult(pair.AtClient))
                {
                    pair.Abort(to.Local.Id, TransportErrorCode.Cancelled);
                }
            }
        );
    }

    private static async Task ServeAsync(MemoryTransport at, MemoryTransportStream stream)
    {
        try
        {
            await at.Handler.OnStreamAsync(stream, at.Stopping);
        }
        catch (Exception failure)
        {
            at.ReportFailure(failure);
            stream.Abort(TransportErrorCode.HandlerFailed);
        }

        await stream.DisposeAsync();
    }
}
