using Waverless.Wasm.Instances;
using Waverless.Wasm.Outbound;

namespace Waverless.Wasm.Components.Interfaces.Http;

/// <summary>
/// The body of the response to an outgoing request. It owns the exchange, and passes from the future to the
/// response and then to a handle of its own. Dropping its current owner aborts the exchange.
/// </summary>
internal sealed class ReceivedBody : IncomingBody
{
    private OutboundExchange? _exchange;
    private OutboundResponse? _response;
    private bool _hasEnded;

    internal ReceivedBody(GuestContext guest, OutboundExchange exchange, long requestBytes)
    {
        _exchange = exchange;
        Hold(guest, requestBytes);
    }

    /// <summary>Completes when the headers have arrived or the request has failed.</summary>
    internal Task Head => _exchange!.Response;

    internal override Task Readable => _response!.Readable;

    internal override IReadOnlyList<KeyValuePair<string, string>> Trailers => _response!.Trailers;

    public override void Dispose()
    {
        _exchange?.Dispose();
        (_exchange, _response) = (null, null);
        base.Dispose();
    }

    /// <exception cref="OutboundException">The request has failed.</exception>
    internal OutboundResponse Open(GuestContext guest)
    {
        _response = GuestOutbound.WaitForResponse(guest, _exchange!);
        Hold(guest, HttpFields.SizeOf(_response.Headers));
        return _response;
    }

    internal override int Read(GuestContext guest, Span<byte> into)
    {
        if (_hasEnded)
        {
            return End;
        }

        try
        {
            if (_response!.Read(into) is not End and var count)
            {
                return count;
            }

            Hold(guest, HttpFields.SizeOf(Trailers));
        }
        catch (OutboundException failure)
        {
            Failure = HttpError.From(guest, failure);
        }

        _hasEnded = true;
        return End;
    }
}
