using System.Buffers;
using System.Diagnostics;
using Google.Protobuf;
using Waverless.Messaging;

namespace Waverless.Cluster.Peers;

/// <summary>Sends requests to other nodes.</summary>
internal sealed class PeerClient(ITransport transport, PeerDirectory book, NodeId self)
{
    public ClusterDeadlines Deadlines { get; init; } = ClusterDeadlines.Default;

    /// <summary>Sends a request and returns the outcome. Errors are returned, not thrown.</summary>
    /// <param name="to">The node to ask.</param>
    /// <param name="kind">The kind of message, which selects the handler.</param>
    /// <param name="request">The request.</param>
    /// <param name="parser">Decodes the reply.</param>
    /// <param name="timeout">Maximum time until the reply arrives.</param>
    /// <param name="ct">Cancels the request, also on the other node.</param>
    /// <param name="trace">The trace context that the request continues.</param>
    /// <param name="connectTimeout">The timeout for connecting. Null for the default.</param>
    /// <param name="payload">
    /// A large bytes field that is appended to the serialized <paramref name="request"/>.
    /// </param>
    public async ValueTask<PeerResponse<T>> RequestAsync<T>(
        NodeId to,
        ushort kind,
        IMessage request,
        MessageParser<T> parser,
        TimeSpan timeout,
        CancellationToken ct,
        ActivityContext trace = default,
        TimeSpan? connectTimeout = null,
        BytesField payload = default
    )
        where T : class, IMessage<T>
    {
        if (book.Find(to) is not { } address)
        {
            return new() { Error = Unknown(to) };
        }

        var size = request.CalculateSize();
        var buffer = ArrayPool<byte>.Shared.Rent(size + BytesField.PrefixBytesMax);
        try
        {
            request.WriteTo(buffer.AsSpan(0, size));
            var body = payload.AppendTo(buffer, size);
            var message = new TransportMessage(kind, body, timeout, trace)
            {
                ConnectTimeout = connectTimeout,
            };
            using var reply = await transport.SendAsync(address, message, ct);
            return reply.Error is { } error
                ? new() { Error = error }
                : PeerCodec.Decode(reply.Body, parser);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>
    /// Sends a message without a reply. The message is dropped if the transport has no room for it.
    /// </summary>
    public void Post(NodeId to, ushort kind, IMessage message)
    {
        if (book.Find(to) is { } address)
        {
            var body = new ReadOnlySequence<byte>(message.ToByteArray());
            var sent = new TransportMessage(kind, body);
            _ = transport.PostAsync(address, sent, CancellationToken.None).AsTask();
        }
    }

    /// <summary>Opens a stream to a node.</summary>
    /// <exception cref="TransportStreamException">The node cannot be reached.</exception>
    public ValueTask<TransportStream> ConnectAsync(NodeId to, ushort kind, CancellationToken ct) =>
        book.Find(to) is { } address
            ? transport.ConnectAsync(address, kind, ct)
            : throw new TransportStreamException(Unknown(to));

    /// <summary>Opens a stream to a node, with a timeout for the connection.</summary>
    /// <exception cref="TransportStreamException">The node cannot be reached in time.</exception>
    public async ValueTask<TransportStream> ConnectAsync(
        NodeId to,
        ushort kind,
        TimeSpan timeout,
        TimeProvider time,
        CancellationToken ct
    )
    {
        using var late = new CancellationTokenSource(timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, late.Token);
        try
        {
            return await ConnectAsync(to, kind, either.Token);
        }
        catch (Exception e)
            when (e is OperationCanceledException or TransportStreamException
                && late.IsCancellationRequested
                && !ct.IsCancellationRequested
            )
        {
            var reason = $"{book.Find(to)}: not connected within {timeout.TotalSeconds} s.";
            throw new TransportStreamException(new(TransportErrorCode.Unreachable, self, reason));
        }
    }

    private TransportError Unknown(NodeId to) =>
        new(
            TransportErrorCode.Unreachable,
            self,
            $"Node {to} is unknown. It must be in the cluster file, or a member of the cluster."
        );
}
