using Waverless.Messaging;

namespace Waverless.Cli.Children.Cuts;

/// <summary>A transport that drops all messages while the network is cut.</summary>
internal sealed class CutTransport(ITransport inner, CutNetwork network) : ITransport
{
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(10);

    public string Name => inner.Name;

    public NodeAddress Local => inner.Local;

    public ValueTask ListenAsync(ITransportHandler handler, CancellationToken ct) =>
        inner.ListenAsync(new CutHandler(handler, network), ct);

    public async ValueTask<TransportReply> SendAsync(
        NodeAddress to,
        TransportMessage message,
        CancellationToken ct
    ) =>
        network.IsCut
            ? new TransportReply(await TimeOutAsync(to, message.Timeout, ct))
            : await inner.SendAsync(to, message, ct);

    public ValueTask<TransportError?> PostAsync(
        NodeAddress to,
        TransportMessage message,
        CancellationToken ct
    ) => network.IsCut ? new(default(TransportError)) : inner.PostAsync(to, message, ct);

    public async ValueTask<TransportStream> ConnectAsync(
        NodeAddress to,
        ushort kind,
        CancellationToken ct
    )
    {
        if (network.IsCut)
        {
            throw new TransportStreamException(await TimeOutAsync(to, null, ct));
        }

        return new CutStream(await inner.ConnectAsync(to, kind, ct), network);
    }

    public ValueTask DisposeAsync() => inner.DisposeAsync();

    private async Task<TransportError> TimeOutAsync(
        NodeAddress to,
        TimeSpan? patience,
        CancellationToken ct
    )
    {
        try
        {
            await Task.Delay(patience ?? DefaultTimeout, ct);
            return Error(TransportErrorCode.TimedOut, "no answer");
        }
        catch (OperationCanceledException)
        {
            return Error(TransportErrorCode.Cancelled, "the caller cancelled");
        }

        TransportError Error(TransportErrorCode code, string reason) =>
            new(code, Local.Id, $"{to}: {reason}; node {Local.Id} is cut off from the network.");
    }
}
