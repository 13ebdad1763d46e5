using System.Buffers;
using Waverless.Cluster;
using Waverless.Concurrency;

namespace Waverless.Messaging.Memory;

/// <summary>The transport of a node on a <see cref="MemoryNetwork"/>.</summary>
internal sealed class MemoryTransport(
    MemoryNetwork network,
    NodeAddress local,
    TaskScheduler scheduler,
    MemoryTransportOptions options
) : ITransport
{
    private const string CancelledMessage = "did not respond before the request was cancelled";

    private readonly HashSet<PendingRequest> _requests = [];
    private readonly HashSet<ServedRequest> _served = [];
    private readonly Dictionary<MemoryTransport, PostLane> _posts = [];
    private readonly List<Action> _held = [];
    private readonly MemoryStreams _streams = new(network, options);
    private readonly CancellationTokenSource _stopping = new();
    private ITransportHandler? _handler;
    private bool _isSilent;

    public string Name => "memory";

    public NodeAddress Local => local;

    public MemoryNetwork Network => network;

    public MemoryTransportOptions Options => options;

    public TaskScheduler Scheduler => scheduler;

    public MemoryStreams Streams => _streams;

    public ITransportHandler Handler =>
        _handler ?? throw new InvalidOperationException("The transport is not listening.");

    /// <summary>Cancelled when the transport stops.</summary>
    public CancellationToken Stopping => _stopping.Token;

    public bool IsHung { get; private set; }

    /// <summary>Number of times that the node has resumed after a simulated hang.</summary>
    public int ResumeCount { get; private set; }

    /// <summary>
    /// Whether the other nodes have closed their connections to this node because it stopped responding.
    /// </summary>
    public bool IsUnresponsive { get; set; }

    public bool IsClosed { get; private set; }

    public ValueTask ListenAsync(ITransportHandler handler, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        lock (network.Gate)
        {
            ObjectDisposedException.ThrowIf(IsClosed, this);
            if (_handler is not null)
            {
                throw new InvalidOperationException("The transport is already listening.");
            }

            if (!network.TryListen(this))
            {
                throw new IOException($"{local} is already used by another transport.");
            }

            _handler = handler;
        }

        return default;
    }

    public ValueTask<TransportReply> SendAsync(
        NodeAddress to,
        TransportMessage message,
        CancellationToken ct
    )
    {
        lock (network.Gate)
        {
            if (ValidateSend(to, message.Body.Length) is { } refusal)
            {
                return new(new TransportReply(refusal));
            }

            if (ct.IsCancellationRequested)
            {
                return new(
                    new TransportReply(Error(to, TransportErrorCode.Cancelled, CancelledMessage))
                );
            }

            if (_requests.Count >= options.RequestsMax)
            {
                var what = $"already has {options.RequestsMax} pending requests from this node";
                return new(new TransportReply(Error(to, TransportErrorCode.Overloaded, what)));
            }

            var request = new PendingRequest(this, to);
            _requests.Add(request);
            var timeout = message.Timeout ?? options.Timeout;
            network.Timeline.Schedule(
                network.Timeline.Now + timeout,
                () => TimeOut(request, timeout)
            );
            if (ct.CanBeCanceled)
            {
                request.Registration = ct.Register(() => Cancel(request, to));
            }

            if (FindPeer(to, out var error) is { } peer)
            {
                Transmit(request, message, to, peer);
            }
            else
            {
                request.Fail(error!);
            }

            return new(request.Reply);
        }
    }

    public async ValueTask<TransportError?> PostAsync(
        NodeAddress to,
        TransportMessage message,
        CancellationToken ct
    )
    {
        Task<bool> room;
        PostLane lane;
        lock (network.Gate)
        {
            if (ValidateSend(to, message.Body.Length) is { } refusal)
            {
                return refusal;
            }

            if (FindPeer(to, out var error) is not { } peer)
            {
                return error;
            }

            if (peer.IsClosed)
            {
                return null;
            }

            lane = Lane(peer);
            room = lane.EnterAsync();
        }

        if (!room.IsCompleted)
        {
            if (!await lane.WaitForSlotAsync(room, ct))
            {
                return Error(to, TransportErrorCode.Cancelled, CancelledMessage);
            }
        }

        return Post(to, lane, message, await room);
    }

    public async ValueTask<TransportStream> ConnectAsync(
        NodeAddress to,
        ushort kind,
        CancellationToken ct
    )
    {
        Task<MemoryTransportStream> opening;
        lock (network.Gate)
        {
            var refusal = ValidateSend(to, 0);
            if (FindPeer(to, out var error) is not { } peer || refusal is not null)
            {
                throw new TransportStreamException((refusal ?? error)!);
            }

            opening = _streams.OpenAsync(this, peer, to, kind);
        }

        return await opening.OrCancelledAsync(ct);
    }

    public ValueTask DisposeAsync()
    {
        lock (network.Gate)
        {
            Close(silently: false);
        }

        return default;
    }

    /// <summary>Starts work on the node's scheduler.</summary>
    public void Start(Func<Task> work) =>
        _ = Task.Factory.StartNew(
            work,
            CancellationToken.None,
            TaskCreationOptions.DenyChildAttach,
            scheduler
        );

    public void ReportFailure(Exception failure) => network.Failed?.Invoke(local.Id, failure);

    public void Remove(PendingRequest request) => _requests.Remove(request);

    /// <summary>Accepts a request. Returns null if too many requests are being handled.</summary>
    public ServedRequest? Serve(PendingRequest request)
    {
        if (_served.Count >= options.ServedMax)
        {
            return null;
        }

        var served = new ServedRequest(this, request);
        _served.Add(served);
        return served;
    }

    public void End(ServedRequest served)
    {
        served.Dispose();
        _served.Remove(served);
    }

    public void Hang() => IsHung = true;

    public void Hold(Action action) => _held.Add(action);

    public void Resume()
    {
        IsHung = false;
        IsUnresponsive = false;
        ResumeCount++;
        var held = _held.ToArray();
        _held.Clear();
        foreach (var action in held)
        {
            action();
        }
    }

    /// <summary>Handles an incoming message.</summary>
    public void Receive(MemoryPacket packet, Action arrived, Action? refused)
    {
        if (IsClosed)
        {
            (_isSilent ? packet.Lost : refused)?.Invoke();
        }
        else if (IsHung)
        {
            Hold(() => Receive(packet, arrived, refused));
        }
        else
        {
            arrived();
        }
    }

    /// <summary>Resets the connections to a node. Both nodes can connect again.</summary>
    public void Disconnect(NodeId peer)
    {
        foreach (var request in _requests.Where(request => request.To == peer).ToArray())
        {
            request.Fail(
                TransportErrorCode.ConnectionLost,
                "lost the connection before it responded"
            );
        }

        foreach (var served in _served.Where(served => served.Request.From.Local.Id == peer))
        {
            // The node that sent the request detects the connection reset immediately. This node
            // detects the reset only after the network delay.
            var packet = new MemoryPacket(served.Request.From, this, 0) { IsClose = true };
            network.Transmit(packet, served.Cancel);
        }

        _streams.Disconnect(peer);
    }

    /// <summary>
    /// Ends all requests and streams. Notifies other nodes unless <paramref name="silently"/> is true.
    /// </summary>
    public void Close(bool silently)
    {
        if (IsClosed)
        {
            return;
        }

        (IsClosed, _isSilent) = (true, silently);
        var held = _held.ToArray();
        _held.Clear();
        foreach (var request in _requests.ToArray())
        {
            // The request may have arrived, so the caller must not assume that it was not handled.
            request.Fail(
                TransportErrorCode.ConnectionLost,
                "did not respond before this transport stopped"
            );
            if (!silently && request.Served is { } there)
            {
                // The receiver detects the closed connection and cancels its handler.
                var packet = new MemoryPacket(this, there.Receiver, 0) { IsClose = true };
                network.Transmit(packet, there.Cancel);
            }
        }

        foreach (var served in _served.ToArray())
        {
            served.Cancel();
            if (!silently)
            {
                RequestCarrier.FailAsLost(this, served.Request);
            }
        }

        foreach (var lane in _posts.Values)
        {
            lane.Close();
        }

        network.RemovePeer(this);

        _streams.Close(silently);
        Start(() =>
        {
            _stopping.Cancel();
            return Task.CompletedTask;
        });
        foreach (var action in held)
        {
            action();
        }
    }

    /// <summary>Removes the queue of one-way messages to a transport that was closed.</summary>
    public void RemovePeer(MemoryTransport peer)
    {
        if (_posts.Remove(peer, out var lane))
        {
            lane.Close();
        }
    }

    private void Transmit(
        PendingRequest request,
        TransportMessage message,
        NodeAddress to,
        MemoryTransport peer
    )
    {
        var carrier = new RequestCarrier(network, request, message);
        if (!peer.IsUnresponsive)
        {
            carrier.Transmit(peer);
            return;
        }

        var handshake = network.HandshakeTimeout;
        var wait = message.ConnectTimeout is { } most && most < handshake ? most : handshake;
        network.Timeline.Schedule(
            network.Timeline.Now + wait,
            () =>
            {
                if (peer.IsUnresponsive)
                {
                    var what = $"did not accept a connection within {wait}";
                    request.Fail(Error(to, TransportErrorCode.Unreachable, what));
                }
                else if (!request.IsDone)
                {
                    carrier.Transmit(peer);
                }
            }
        );
    }

    private TransportError? Post(
        NodeAddress to,
        PostLane lane,
        TransportMessage message,
        bool entered
    )
    {
        lock (network.Gate)
        {
            if (!entered || IsClosed)
            {
                return ValidateSend(to, 0)
                    ?? Error(
                        to,
                        TransportErrorCode.ConnectionLost,
                        "stopped while a message was waiting to be sent"
                    );
            }

            var body = message.Body.ToArray();
            var packet = new MemoryPacket(this, lane.To, message.Kind)
            {
                Body = body,
                IsPost = true,
                Lost = lane.Leave,
                Duplicating = lane.EnterDuplicate,
            };
            network.Transmit(
                packet,
                () => lane.Receive(message.Kind, body, message.Trace),
                lane.Leave
            );
            return null;
        }
    }

    private PostLane Lane(MemoryTransport peer)
    {
        if (!_posts.TryGetValue(peer, out var lane))
        {
            _posts[peer] = lane = new PostLane(this, peer);
        }

        return lane;
    }

    private TransportError? ValidateSend(NodeAddress to, long bytes) =>
        IsClosed ? Error(to, TransportErrorCode.Stopped, "was not called: this transport stopped")
        : bytes > options.MessageBytesMax
            ? Error(
                to,
                TransportErrorCode.TooLarge,
                $"cannot receive {bytes} bytes at once; the limit is {options.MessageBytesMax}"
            )
        : null;

    private MemoryTransport? FindPeer(NodeAddress to, out TransportError? error)
    {
        var peer = network.Find(to);
        error =
            peer is null || (peer.IsClosed && !peer._isSilent)
                ? Error(to, TransportErrorCode.Unreachable, "is not listening")
            : network.Isolated.Contains(to.Id) || network.Isolated.Contains(Local.Id)
                ? Error(to, TransportErrorCode.Unreachable, "is in another network")
            : peer.Local.Id != to.Id
                ? Error(to, TransportErrorCode.NotTrusted, $"is node {peer.Local.Id}")
            : null;
        return error is null ? peer : null;
    }

    private TransportError Error(NodeAddress to, TransportErrorCode code, string what) =>
        new(code, local.Id, $"{to} {what}");

    private static void TimeOut(PendingRequest request, TimeSpan timeout)
    {
        request.Fail(TransportErrorCode.TimedOut, $"did not respond within {timeout}");
        request.Served?.Cancel();
        request.Served = null;
    }

    private void Cancel(PendingRequest request, NodeAddress to)
    {
        lock (network.Gate)
        {
            if (request.IsDone)
            {
                return;
            }

            request.Fail(TransportErrorCode.Cancelled, CancelledMessage);
            if (network.Find(to) is { } peer)
            {
                network.Transmit(new MemoryPacket(this, peer, 0), () => request.Served?.Cancel());
            }
        }
    }
}
