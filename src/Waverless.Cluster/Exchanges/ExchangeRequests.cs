using Waverless.Apps;
using Waverless.Cluster.Calls;
using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Peers;
using Waverless.Invocations;
using Waverless.Messaging;

namespace Waverless.Cluster.Exchanges;

/// <summary>Forwards HTTP requests that other nodes received to apps on this node.</summary>
internal sealed class ExchangeRequests(FunctionInvoker invoker, AppCatalog catalog)
{
    public void Serve(PeerRequests requests) =>
        requests.OnStream(ClusterMessages.HttpExchange, HandleAsync);

    private async ValueTask HandleAsync(TransportStream stream, CancellationToken ct)
    {
        var exchange = new TunnelledExchange(stream);
        var wire = await PeerFrames.ReadAsync(stream.Input, CallRequest.Parser, ct);
        if (wire is null || CallCodec.Decode(wire, Payload.None, null, exchange) is not { } request)
        {
            stream.Abort(TransportErrorCode.Malformed);
            return;
        }

        var result = AppGeneration.IsOther(
            wire.Generation,
            catalog.GenerationOf(request.Function.App)
        )
            ? InvocationResult.Fail(
                InvocationStatus.Unavailable,
                $"The app '{request.Function.App}' was replaced; try again."
            )
            : await invoker.InvokeAsync(request, ct);
        if (!exchange.HasBegun)
        {
            PeerFrames.Write(stream.Output, 0, CallCodec.Encode(result, request.Function));
        }
        else if (!result.IsCompleted)
        {
            // The client must not mistake a part of the response for the complete response.
            stream.Abort(TransportErrorCode.Cancelled);
            return;
        }

        await stream.Output.CompleteAsync();
    }
}
