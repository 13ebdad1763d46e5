using System.Buffers;
using System.Collections.Concurrent;
using Waverless.Messaging;

namespace Waverless.Storage.Postgres.Updates;

/// <summary>Replaces a request. The argument sends the request.</summary>
internal delegate Task<TransportReply> Interceptor(Func<Task<TransportReply>> send);

/// <summary>Passes the requests of some kinds to interceptors.</summary>
internal sealed class InterceptedTransport(
    ITransport inner,
    ConcurrentDictionary<ushort, Interceptor> interceptors
) : ITransport
{
    public static TransportReply Lost =>
        new(
            new TransportError(
                TransportErrorCode.ConnectionLost,
                default,
                "The connection was lost."
            )
        );

    public string Name => inner.Name;

    public NodeAddress Local => inner.Local;

    public ValueTask ListenAsync(ITransportHandler handler, CancellationToken ct) =>
        inner.ListenAsync(handler, ct);

    public ValueTask<TransportReply> SendAsync(
        NodeAddress to,
        TransportMessage message,
        CancellationToken ct
    )
    {
        if (!interceptors.TryGetValue(message.Kind, out var intercept))
        {
            return inner.SendAsync(to, message, ct);
        }

        var copy = message with { Body = new(message.Body.ToArray()) };
        return new(intercept(() => inner.SendAsync(to, copy, CancellationToken.None).AsTask()));
    }

    public ValueTask<TransportError?> PostAsync(
        NodeAddress to,
        TransportMessage message,
        CancellationToken ct
    ) => inner.PostAsync(to, message, ct);

    public ValueTask<TransportStream> ConnectAsync(
        NodeAddress to,
        ushort kind,
        CancellationToken ct
    ) => inner.ConnectAsync(to, kind, ct);

    public ValueTask DisposeAsync() => inner.DisposeAsync();
}
