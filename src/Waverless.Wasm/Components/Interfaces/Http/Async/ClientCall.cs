using Waverless.Invocations;
using Waverless.Wasm.Components.Async;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Outbound;

namespace Waverless.Wasm.Components.Interfaces.Http;

/// <summary>One call of <c>wasi:http/client</c>. The body of the request can outlast the call.</summary>
internal sealed class ClientCall(GuestContext guest, AsyncRequest request)
{
    private readonly OutgoingRequest _head = request.GetHead(guest);
    private readonly MessageContent _content = request.TakeContent(guest);
    private readonly HostCalls _calls = HostCalls.Of(guest);

    // Null before the request has started, and after the guest has got the response.
    private ReceivedBody? _pending;

    internal async HostTask<WitValue> RunAsync(CancellationToken ct)
    {
        try
        {
            // Starting the request would block until the data that the guest has read is durable.
            if (guest.Host is INodeHost node)
            {
                await _calls.Track(node.ConfirmAsync(ct).AsTask());
            }

            return await ExchangeAsync(ct);
        }
        catch (OutboundException failure)
        {
            return Fail(HttpError.From(guest, failure));
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            return Fail(HttpError.Internal("The component has cancelled the request."));
        }
    }

    private async HostTask<WitValue> ExchangeAsync(CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        if (_content.HasStream)
        {
            _head.OpenBody();
        }

        var body = _pending = _head.Start(guest, request.Options);
        var arrival = body.Head.WaitAsync(ct);
        var copying = CopyAsync();
        _calls.RemoteCount++;
        await arrival.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _calls.RemoteCount--;
        ct.ThrowIfCancellationRequested();
        if (_head.Body!.Failure is { } failure)
        {
            return Fail(failure);
        }

        var response = body.Open(guest);
        _pending = null;
        _ = EndAsync(copying);
        var headers = HttpFields.Received(guest, response.Headers);
        return WitValue.Ok(
            WitValue.Own(new AsyncResponse(headers, response.Status, new(guest, body)))
        );
    }

    private async HostTask<HttpError?> CopyAsync()
    {
        var failure = await _content.CopyAsync(guest, _head);

        // A request whose bytes are all sent would continue.
        if (_head.Body!.Failure is not null)
        {
            _pending?.Dispose();
        }

        return failure;
    }

    private async HostTask<bool> EndAsync(HostTask<HttpError?> copying)
    {
        _content.End(await copying);
        return true;
    }

    private WitValue Fail(HttpError failure)
    {
        _pending?.Dispose();
        _head.Dispose();
        _content.End(failure);
        return failure.Result;
    }
}
