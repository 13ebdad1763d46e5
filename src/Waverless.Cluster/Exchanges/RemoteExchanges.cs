using System.Diagnostics;
using Waverless.Apps;
using Waverless.Cluster.Calls;
using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Peers;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Messaging;

namespace Waverless.Cluster.Exchanges;

/// <summary>Forwards HTTP requests that this node received to apps on other nodes.</summary>
internal sealed class RemoteExchanges(PeerClient peers, TimeProvider time)
{
    /// <summary>Forwards a request to a node, without retries.</summary>
    /// <param name="node">The node that runs the app.</param>
    /// <param name="function">The function to call.</param>
    /// <param name="request">The call, including its HTTP exchange.</param>
    /// <param name="connectTimeout">The timeout for connecting to the node.</param>
    /// <param name="trace">The trace context that the call continues.</param>
    /// <param name="ct">Cancelled when the client disconnects.</param>
    public async ValueTask<CallOutcome> ForwardAsync(
        NodeId node,
        DeployedFunction function,
        InvocationRequest request,
        TimeSpan connectTimeout,
        ActivityContext trace,
        CancellationToken ct
    )
    {
        var timeout = function.Manifest.Limits.Timeout;
        using var ending = new CancellationTokenSource(timeout, time);
        await using var gone = ct.UnsafeRegister(
            static state => ((CancellationTokenSource)state!).Cancel(),
            ending
        );
        try
        {
            var wire = CallCodec.Encode(request, null, TraceRef.From(trace));
            wire.Generation = function.App.CurrentGeneration;
            return await RequestAsync(node, wire, request.Exchange!, connectTimeout, ending);
        }
        catch (TransportStreamException lost)
        {
            return RemoteCalls.Failed(request, lost.Error);
        }
        catch (Exception broken) when (broken is IOException or InvalidDataException)
        {
            var result = InvocationResult.Fail(
                InvocationStatus.NodeLost,
                $"'{request.Function}': the connection to node {node} was lost: {broken.Message}"
            );
            return new CallOutcome(result, CallFailure.MayHaveBegun);
        }
        catch (OperationCanceledException)
        {
            return RemoteCalls.Responded(
                ct.IsCancellationRequested
                    ? CallRejection.Cancelled(request.Function)
                    : InvocationResult.Fail(
                        InvocationStatus.TimedOut,
                        $"'{request.Function}' did not start to respond within {timeout}."
                    )
            );
        }
    }

    private async ValueTask<CallOutcome> RequestAsync(
        NodeId node,
        CallRequest wire,
        IHttpExchange exchange,
        TimeSpan connectTimeout,
        CancellationTokenSource ending
    )
    {
        await using var stream = await peers.ConnectAsync(
            node,
            ClusterMessages.HttpExchange,
            connectTimeout,
            time,
            ending.Token
        );
        PeerFrames.Write(stream.Output, 0, wire);
        await stream.Output.FlushAsync(ending.Token);
        var reply =
            await PeerFrames.ReadAsync(stream.Input, CallReply.Parser, ending.Token)
            ?? throw new InvalidDataException("The stream ended before the response.");
        if (reply.ResponseId == 0)
        {
            return RemoteCalls.Responded(
                CallCodec.Decode(reply, default, new(wire.App, wire.Function))
            );
        }

        var isUsed = 0;
        using var server = new AppServer(_ =>
            Interlocked.Exchange(ref isUsed, 1) == 0
                ? new ValueTask<Stream>(new TunnelStream(stream))
                : throw new IOException("The node has closed the connection to the app's process.")
        );
        var result = await exchange.ForwardAsync(
            server,
            reply.ResponseId,
            () => ending.CancelAfter(AttemptFactory.ExchangeTimeout),
            ending.Token
        );
        await stream.Output.CompleteAsync();
        return RemoteCalls.Responded(result);
    }
}
