using Waverless.Wasm.Components.Interfaces.Io;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Outbound;

namespace Waverless.Wasm.Components.Interfaces.Http;

/// <summary>The resource <c>future-incoming-response</c>.</summary>
internal sealed class FutureResponse(ReceivedBody body) : IPollSource, IDisposable
{
    private ReceivedBody? _body = body;

    public Task WhenReadyAsync(GuestContext guest) => _body?.Head ?? Task.CompletedTask;

    public void Dispose()
    {
        _body?.Dispose();
        _body = null;
    }

    internal static void Declare(WitInterface wit) =>
        wit.Resource<FutureResponse>("future-incoming-response")
            .Method("subscribe", "() -> pollable", (_, self, _) => Pollable.For(self))
            .Method(
                "get",
                "() -> option<result<result<incoming-response, error-code>>>",
                (guest, self, _) =>
                    self._body switch
                    {
                        null => WitValue.Some(WitValue.Error()),
                        { Head.IsCompleted: true } => WitValue.Some(WitValue.Ok(self.Take(guest))),
                        _ => WitValue.None,
                    }
            );

    private WitValue Take(GuestContext guest)
    {
        try
        {
            var response = new IncomingResponse(guest, _body!);
            _body = null;
            return WitValue.Ok(WitValue.Own(response));
        }
        catch (OutboundException failure)
        {
            Dispose();
            return HttpError.From(guest, failure).Result;
        }
    }
}

/// <summary>The resource <c>incoming-response</c>.</summary>
internal sealed class IncomingResponse : WasiResource
{
    private readonly int _status;
    private readonly IReadOnlyList<KeyValuePair<string, string>> _headers;
    private ReceivedBody? _body;

    /// <exception cref="OutboundException">The request has failed.</exception>
    internal IncomingResponse(GuestContext guest, ReceivedBody body)
    {
        var response = body.Open(guest);
        (_status, _headers, _body) = (response.Status, response.Headers, body);
        Hold(guest, HttpFields.SizeOf(_headers));
    }

    public override void Dispose()
    {
        _body?.Dispose();
        base.Dispose();
    }

    internal static void Declare(WitInterface wit) =>
        wit.Resource<IncomingResponse>("incoming-response")
            .Method("status", "() -> u16", (_, self, _) => self._status)
            .Method(
                "headers",
                "() -> fields",
                (guest, self, _) => WitValue.Own(HttpFields.Received(guest, self._headers))
            )
            .Method("consume", "() -> result<incoming-body>", (_, self, _) => self.Consume());

    private WitValue Consume()
    {
        (var body, _body) = (_body, null);
        return body is null ? WitValue.Error() : WitValue.Ok(WitValue.Own(body));
    }
}
