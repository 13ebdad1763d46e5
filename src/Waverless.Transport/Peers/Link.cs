using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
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
    private readonly ChannelOpener _opener;
    private readonly HashSet<NodeStream> _streams = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly List<PendingRequest> _expired = [];
    private readonly IdleClock _idle = new();
    private int _pings;
    private RequestLane[] _lanes = [];
    private Task<PostLane>? _posts;
    private PostLane? _postLane;
    private TransportError? _error;
    private volatile Link? _successor;
    private int _posting;

    private Link(TransportNode node, NodeAddress to, IWireLink wire, Action<Link> ended)
    {
        (Node, To, _wire, _ended) = (node, to, wire, ended);
        _opener = new ChannelOpener(node, to, wire, _stop.Token);
        Requests = new InFlight(node.Limits.PeerRequestsMax, node.Sent);
        OpenStreams = new InFlight(node.Limits.PeerStreamsMax);
    }

    public TransportNode Node { get; }

    public NodeAddress To { get; }

    public InFlight Requests { get; }

    public required IWire Wire { get; init; }

    /// <summary>Whether the other node listens for both protocols.</summary>
    public bool IsPeerDual { get; private set; }

    public ByteString? PeerBootId { get; private set; }

    public bool IsEnded => _error is not null;

    /// <summary>Whether a ping has been unanswered for a whole ping interval.</summary>
    public bool IsStalled => Volatile.Read(ref _pings) > 1 && !_idle.HasReceived;

    public bool IsPosting => Volatile.Read(ref _posting) > 0;

    public bool HasRequestsOrStreams => Requests.Count > 0 || OpenStreams.Count > 0;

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
        var link = new Link(node, to, await wire.DialAsync(to, ct), ended) { Wire = wire };
        try
        {
            var (channel, welcome) = await link._opener.OpenAsync(Purpose.Requests, 0, ct);
            link.MessageBytesMax = (int)
                Math.Min(welcome.MessageBytesMax, (uint)node.Limits.MessageBytesMax);
            (link.IsPeerDual, link.PeerBootId) = (welcome.IsDual, welcome.Boot);
            link.Add(channel);
            return link;
        }
        catch
        {
            link._wire.Abort();
            throw;
        }
    }

    /// <summary>Prepares the link for use. Call this once, before the first message.</summary>
    public void Activate()
    {
        _opener.Generation = Node.NextGeneration();
        _ = Task.Run(OpenMoreLanesAsync);
    }

    /// <summary>
    /// Passes later calls to another link. Each call is counted before it reads the successor, so a
    /// count of zero after this method means that no call uses this link again.
    /// </summary>
    public void RedirectTo(Link successor) => Interlocked.Exchange(ref _successor, successor);

    /// <summary>Completes when the other node has handled all one-way messages of this link.</summary>
    public Task ConfirmPostsAsync() => _postLane?.ConfirmAsync() ?? Task.CompletedTask;

    /// <summary>Asks the other node to close the link after its side of all streams has ended.</summary>
    public void SendGoodbye() => _lanes[0].SendFrame(FrameType.Goodbye, default);

    public ValueTask<TransportReply> SendAsync(
        in TransportMessage message,
        TimeSpan timeout,
        CancellationToken ct
    )
    {
        if (CheckCanSend(message) is { } error && _successor is null)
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

        if (_successor is { } successor)
        {
            Requests.Leave();
            return successor.SendAsync(message, timeout, ct);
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

        Interlocked.Increment(ref _posting);
        if (_successor is { } successor)
        {
            Interlocked.Decrement(ref _posting);
            return await successor.PostAsync(message, ct);
        }

        try
        {
            return await (await PostLaneAsync(isHeld: false).WaitAsync(ct)).PostAsync(message, ct);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            return Error(TransportErrorCode.Cancelled, "the call was cancelled");
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            return Lost(mayHaveBegun: false);
        }
        finally
        {
            Interlocked.Decrement(ref _posting);
        }
    }

    /// <summary>Returns the channel for one-way messages, and opens it if necessary.</summary>
    /// <param name="isHeld">Whether a new channel waits for <see cref="PostLane.Release"/>.</param>
    public Task<PostLane> PostLaneAsync(bool isHeld)
    {
        lock (_gate)
        {
            // A failure to open the channel does not end the link, so the next message tries again.
            if (_posts is null or { IsCompleted: true, IsCompletedSuccessfully: false })
            {
                _posts = OpenPostsAsync(isHeld);
            }

            return _posts;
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

        if (_successor is { } successor)
        {
            OpenStreams.Leave();
            return await successor.OpenStreamAsync(kind, ct);
        }

        try
        {
            var (channel, _) = await _opener.OpenAsync(Purpose.Stream, kind, ct);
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
                var (channel, _) = await _opener.OpenAsync(Purpose.Requests, 0, _stop.Token);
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

    private async Task<PostLane> OpenPostsAsync(bool isHeld)
    {
        var (channel, _) = await _opener.OpenAsync(Purpose.Posts, 0, _stop.Token);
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

        lane.Start(isHeld);
        return lane;
    }

    private void OnStreamClosed(NodeStream stream)
    {
        OpenStreams.Leave();
        lock (_gate)
        {
            _streams.Remove(stream);
        }
    }
}
