using System.Diagnostics.CodeAnalysis;
using System.Security.Authentication;
using System.Security.Cryptography;
using Waverless.Messaging;
using Waverless.Transport.Diagnostics;
using Waverless.Transport.Lanes;
using Waverless.Transport.Protocol;
using Waverless.Transport.Protocol.Protos;
using Waverless.Transport.Streams;
using Waverless.Transport.Wires;

namespace Waverless.Transport.Peers;

/// <summary>
/// Client side of a connection to one node. The connection carries request channels, one channel for
/// one-way messages, and streams. Closing the connection closes all of them. Thread-safe.
/// </summary>
[SuppressMessage(
    "Design",
    "CA1001:Types that own disposable fields should be disposable",
    Justification = "A CancellationTokenSource without a timer or linked tokens needs no disposal."
)]
internal sealed class Link
{
    /// <summary>Number of queued bytes above which another request channel is used.</summary>
    private const int LaneFullBytes = 64 * 1024;

    private readonly Lock _gate = new();
    private readonly IWireLink _wire;
    private readonly Action<Link> _ended;
    private readonly ulong _number = BitConverter.ToUInt64(
        RandomNumberGenerator.GetBytes(sizeof(ulong))
    );
    private readonly HashSet<NodeStream> _streams = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly List<PendingRequest> _expired = [];
    private readonly IdleClock _idle = new();
    private int _pings;
    private RequestLane[] _lanes = [];
    private Task<PostLane>? _posts;
    private PostLane? _postLane;
    private TransportError? _error;

    private Link(TransportNode node, NodeAddress to, IWireLink wire, Action<Link> ended)
    {
        (Node, To, _wire, _ended) = (node, to, wire, ended);
        Requests = new InFlight(node.Limits.PeerRequestsMax, node.Sent);
        OpenStreams = new InFlight(node.Limits.PeerStreamsMax);
    }

    public TransportNode Node { get; }

    public NodeAddress To { get; }

    public InFlight Requests { get; }

    public bool IsEnded => _error is not null;

    private InFlight OpenStreams { get; }

    /// <summary>Maximum message length in bytes that both nodes accept.</summary>
    public int MessageBytesMax { get; private set; }

    /// <summary>Connects to a node.</summary>
    /// <exception cref="WireException">
    /// The node cannot be reached, is not trusted, or rejected the connection.
    /// </exception>
    public static async Task<Link> ConnectAsync(
        TransportNode node,
        IWire wire,
        NodeAddress to,
        Action<Link> ended,
        CancellationToken ct
    )
    {
        var link = new Link(node, to, await wire.DialAsync(to, ct), ended);
        try
        {
            var (channel, welcome) = await link.OpenAsync(Purpose.Requests, 0, ct);
            link.MessageBytesMax = (int)
                Math.Min(welcome.MessageBytesMax, (uint)node.Limits.MessageBytesMax);
            link.Add(channel);
            _ = link.OpenMoreLanesAsync();
            return link;
        }
        catch
        {
            link._wire.Abort();
            throw;
        }
    }

    public ValueTask<TransportReply> SendAsync(
        in TransportMessage message,
        TimeSpan timeout,
        CancellationToken ct
    )
    {
        if (CheckCanSend(message) is { } error)
        {
            Node.Metrics.SendRejected(error.Code);
            return ValueTask.FromResult(new TransportReply(error));
        }

        if (!Requests.TryEnter())
        {
            Node.Metrics.SendRejected(TransportErrorCode.Overloaded);
            var reason =
                $"too many requests are waiting ({Requests.Count} to this node, limit {Requests.Max})";
            return ValueTask.FromResult(
                new TransportReply(Error(TransportErrorCode.Overloaded, reason))
            );
        }

        return SelectLane().SendAsync(message, timeout, ct);
    }

    public async ValueTask<TransportError?> PostAsync(
        TransportMessage message,
        CancellationToken ct
    )
    {
        if (message.Body.Length > MessageBytesMax)
        {
            Node.Metrics.SendRejected(TransportErrorCode.TooLarge);
            return TooLarge(message);
        }

        Task<PostLane> opening;
        lock (_gate)
        {
            // If opening the channel for one-way messages failed earlier, try again. Such a failure
            // does not end the link.
            if (_posts is null or { IsCompleted: true, IsCompletedSuccessfully: false })
            {
                _posts = OpenPostsAsync();
            }

            opening = _posts;
        }

        try
        {
            return await (await opening.WaitAsync(ct)).PostAsync(message, ct);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            return Error(TransportErrorCode.Cancelled, "the call was cancelled");
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            return Lost(mayHaveBegun: false);
        }
    }

    /// <summary>Opens a stream to the other node.</summary>
    /// <exception cref="TransportStreamException">The stream cannot be opened.</exception>
    public async ValueTask<TransportStream> OpenStreamAsync(ushort kind, CancellationToken ct)
    {
        if (!OpenStreams.TryEnter())
        {
            Node.Metrics.SendRejected(TransportErrorCode.Overloaded);
            var reason = $"the limit of {OpenStreams.Max} open streams has been reached";
            throw new TransportStreamException(Error(TransportErrorCode.Overloaded, reason));
        }

        try
        {
            var (channel, _) = await OpenAsync(Purpose.Stream, kind, ct);
            var stream = new NodeStream(Node, channel, kind, OnStreamClosed);
            lock (_gate)
            {
                if (_error is null)
                {
                    _streams.Add(stream);
                    return stream;
                }
            }

            stream.Abort(TransportErrorCode.ConnectionLost);
            throw new TransportStreamException(Lost(mayHaveBegun: false));
        }
        catch (WireException e)
        {
            OpenStreams.Leave();
            throw new TransportStreamException(Error(e.Code, e.Message));
        }
        catch (OperationCanceledException)
        {
            OpenStreams.Leave();
            throw;
        }
    }

    /// <summary>
    /// Ends expired requests, sends pings, and ends the link if the other node does not respond.
    /// </summary>
    public void Tick(long now)
    {
        foreach (var lane in _lanes)
        {
            lane.FailExpired(now, _expired);
        }

        var silent = _idle.Tick();
        if (silent >= Node.Limits.DeadAfter)
        {
            Fail(
                new WireException(
                    TransportErrorCode.ConnectionLost,
                    $"no data has arrived for {silent.TotalSeconds:0.0} s"
                )
            );
            return;
        }

        var pings = (int)(silent / Node.Limits.PingInterval);
        if (pings > _pings)
        {
            _lanes[0].Ping((ulong)now);
        }

        _pings = pings;
    }

    public void OnReceived() => _idle.Reset();

    /// <summary>Reads a channel until it ends, and then fails the link.</summary>
    public async Task ReadAsync(WireChannel channel, IFrameSink sink)
    {
        try
        {
            await FrameReader.RunAsync(channel, sink, Node.Limits.MessageBytesMax, _stop.Token);
            Fail(
                new WireException(
                    TransportErrorCode.ConnectionLost,
                    "the node closed the connection"
                )
            );
        }
        catch (Exception e)
        {
            Fail(e);
        }
    }

    /// <summary>Ends the link because of an error.</summary>
    public void Fail(Exception cause)
    {
        var code =
            (cause as WireException)?.Code == TransportErrorCode.Malformed
                ? TransportErrorCode.Malformed
                : TransportErrorCode.ConnectionLost;
        End(Error(code, $"the connection was lost: {cause.Message}"));
    }

    /// <summary>
    /// Ends the link and everything in progress. Only the first call has an effect.
    /// </summary>
    public void End(TransportError error)
    {
        NodeStream[] streams;
        lock (_gate)
        {
            if (_error is not null)
            {
                return;
            }

            _error = error;
            streams = [.. _streams];
            _streams.Clear();
        }

        if (error.Code == TransportErrorCode.Malformed)
        {
            Log.Malformed(Node.Logger, To.Id, error.Message);
        }

        _ended(this);
        _stop.Cancel();
        foreach (var lane in _lanes)
        {
            lane.Close(error);
        }

        _postLane?.Close(error.Code);

        foreach (var stream in streams)
        {
            stream.Abort(error.Code);
        }

        _wire.Abort();
    }

    public TransportError Error(TransportErrorCode code, string reason) =>
        new(code, Node.Id, $"{To}: {reason}.");

    public TransportError ErrorAt(TransportErrorCode code, uint at, string reason) =>
        new(code, new(at), $"{To}: {reason}");

    /// <summary>Reason why the link ended. Empty if it is open.</summary>
    public string Reason => _error?.Message ?? "";

    /// <summary>Returns the error for a call that failed because the link ended.</summary>
    public TransportError Lost(bool mayHaveBegun) =>
        mayHaveBegun ? Error(TransportErrorCode.ConnectionLost, "the connection was lost")
        : _error is { Code: TransportErrorCode.Stopped } stopped ? stopped
        : Error(TransportErrorCode.Unreachable, "the connection was lost");

    private TransportError? CheckCanSend(in TransportMessage message) =>
        _error is not null ? Lost(mayHaveBegun: false)
        : message.Body.Length > MessageBytesMax ? TooLarge(message)
        : QueuedBytes() + message.Body.Length > Node.Limits.PeerQueueBytesMax
            ? Error(
                TransportErrorCode.Overloaded,
                $"more than {Node.Limits.PeerQueueBytesMax} bytes are waiting to be sent"
            )
        : null;

    private long QueuedBytes()
    {
        var bytes = 0L;
        foreach (var lane in _lanes)
        {
            bytes += lane.QueuedBytes;
        }

        return bytes;
    }

    private TransportError TooLarge(in TransportMessage message) =>
        Error(
            TransportErrorCode.TooLarge,
            $"the message has {message.Body.Length} bytes; expected at most {MessageBytesMax}"
        );

    /// <summary>
    /// Returns the first request channel that is not full. Small messages therefore share one
    /// channel, where they can be batched. They move to another channel when a large message fills
    /// the first.
    /// </summary>
    private RequestLane SelectLane()
    {
        var lanes = _lanes;
        var best = lanes[0];
        for (var index = 1; index < lanes.Length && best.QueuedBytes > LaneFullBytes; index++)
        {
            best = lanes[index].QueuedBytes < best.QueuedBytes ? lanes[index] : best;
        }

        return best;
    }

    private async Task OpenMoreLanesAsync()
    {
        try
        {
            while (_lanes.Length < Node.Limits.Lanes)
            {
                var (channel, _) = await OpenAsync(Purpose.Requests, 0, _stop.Token);
                Add(channel);
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // Ignore the error, because the link already has one request channel, which is enough. If
            // the connection was lost, that channel reports the loss.
        }
    }

    private void Add(WireChannel channel)
    {
        var lane = new RequestLane(this, channel);
        lock (_gate)
        {
            if (_error is not null)
            {
                channel.Abort(TransportErrorCode.ConnectionLost);
                return;
            }

            _lanes = [.. _lanes, lane];
        }

        lane.Start();
    }

    private async Task<PostLane> OpenPostsAsync()
    {
        var (channel, _) = await OpenAsync(Purpose.Posts, 0, _stop.Token);
        var lane = new PostLane(this, channel);
        lock (_gate)
        {
            if (_error is { } error)
            {
                channel.Abort(error.Code);
                throw new WireException(TransportErrorCode.Unreachable, error.Message);
            }

            _postLane = lane;
        }

        lane.Start();
        return lane;
    }

    private async Task<(WireChannel, Welcome)> OpenAsync(
        Purpose purpose,
        ushort kind,
        CancellationToken ct
    )
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(ct, _stop.Token);
        patience.CancelAfter(Node.Limits.HandshakeTimeout);
        WireChannel? channel = null;
        try
        {
            channel = await _wire.OpenAsync(patience.Token);
            channel.Traffic = Node.Traffic;
            await Handshake.CheckRegisteredAsync(channel, Node, isServer: true, patience.Token);
            var hello = new Hello
            {
                VersionMin = ProtocolVersion.Supported.Min,
                VersionMax = ProtocolVersion.Supported.Max,
                Cluster = Node.Cluster,
                Node = Node.Id.Value,
                ExpectedNode = To.Id.Value,
                Boot = Node.BootId,
                Link = _number,
                Purpose = purpose,
                StreamKind = kind,
                MessageBytesMax = (uint)Node.Limits.MessageBytesMax,
            };
            return (channel, await Handshake.OpenAsync(channel, hello, patience.Token));
        }
        catch (Exception e)
        {
            channel?.Abort(TransportErrorCode.Unreachable);
            throw e switch
            {
                OperationCanceledException when !ct.IsCancellationRequested => new WireException(
                    TransportErrorCode.Unreachable,
                    $"no response within {Node.Limits.HandshakeTimeout.TotalSeconds} s",
                    e
                ),
                AuthenticationException => new WireException(
                    TransportErrorCode.NotTrusted,
                    e.Message,
                    e
                ),
                // The remote node checks this node's certificate after this side has completed the
                // TLS handshake. A rejected certificate therefore looks like a lost connection.
                _ when _lanes.Length == 0 && IsConnectionLost(e) => new WireException(
                    TransportErrorCode.NotTrusted,
                    "the node closed the connection without a reply: it does not trust this "
                        + $"node's certificate, or it is stopping ({e.Message})",
                    e
                ),
                WireException { Code: TransportErrorCode.ConnectionLost } => new WireException(
                    TransportErrorCode.Unreachable,
                    e.Message,
                    e
                ),
                WireException or OperationCanceledException => e,
                _ => new WireException(TransportErrorCode.Unreachable, e.Message, e),
            };
        }
    }

    private static bool IsConnectionLost(Exception e) =>
        e is WireException { Code: TransportErrorCode.ConnectionLost }
        || (e is IOException and not WireException);

    private void OnStreamClosed(NodeStream stream)
    {
        OpenStreams.Leave();
        lock (_gate)
        {
            _streams.Remove(stream);
        }
    }
}
