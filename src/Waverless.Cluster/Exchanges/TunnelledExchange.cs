using System.Net.Sockets;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Peers;
using Waverless.Invocations;
using Waverless.Messaging;

namespace Waverless.Cluster.Exchanges;

/// <summary>
/// An HTTP request that another node has forwarded to an app's process on this node. This node only
/// relays the bytes.
/// </summary>
internal sealed class TunnelledExchange(TransportStream stream) : IHttpExchange
{
    private const int BufferBytes = 16 * 1024;

    /// <summary>Whether the other node has been asked to start sending the HTTP request.</summary>
    public bool HasBegun { get; private set; }

    public async ValueTask<InvocationResult> ForwardAsync(
        AppServer server,
        ulong call,
        Action responding,
        CancellationToken ct
    )
    {
        Stream process;
        try
        {
            process = await server.ConnectAsync(ct);
        }
        catch (SocketException e)
        {
            return InvocationResult.Fail(
                InvocationStatus.Unavailable,
                "The app's process does not accept connections at the endpoint that it reported: "
                    + e.Message
            );
        }

        await using (process)
        {
            HasBegun = true;
            PeerFrames.Write(stream.Output, 0, new CallReply { ResponseId = call });
            await stream.Output.FlushAsync(ct);
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
            var sending = SendAsync(process, ending);
            try
            {
                await ReceiveAsync(process, responding, ending.Token);
            }
            catch (OperationCanceledException) when (!ct.IsCancellationRequested)
            {
                // Not an error. The node that sent the request closes its stream once it has the
                // whole response, which cancels ReceiveAsync.
            }
            catch (IOException e)
            {
                return InvocationResult.Fail(InvocationStatus.Trapped, e.Message);
            }
            finally
            {
                ending.Cancel();
                await sending;
            }
        }

        return InvocationResult.Completed();
    }

    /// <summary>
    /// Copies the HTTP request from the requesting node to the app's process. Returns when the
    /// requesting node closes its stream after receiving the response, or when the copy fails or is
    /// cancelled.
    /// </summary>
    private async Task SendAsync(Stream process, CancellationTokenSource ending)
    {
        try
        {
            await stream.Input.CopyToAsync(process, ending.Token);
        }
        catch (Exception e) when (e is OperationCanceledException or IOException)
        {
            // The connection to the node or to the process is closed. The code that reads the
            // response handles the error.
        }

        ending.Cancel();
    }

    private async Task ReceiveAsync(Stream process, Action responding, CancellationToken ct)
    {
        for (var isFirst = true; ; isFirst = false)
        {
            var read = await process.ReadAsync(stream.Output.GetMemory(BufferBytes), ct);
            if (read == 0)
            {
                return;
            }

            if (isFirst)
            {
                responding();
            }

            stream.Output.Advance(read);
            if ((await stream.Output.FlushAsync(ct)).IsCompleted)
            {
                return;
            }
        }
    }
}
