using Waverless.Wasm.Instances;
using Waverless.Wasm.Outbound;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Imports;

/// <summary>An outbound request, which starts with the first write, or when it is sent.</summary>
internal sealed class ImportRequest(GuestContext guest, OutboundRequest request) : IDisposable
{
    private OutboundBody? _body;
    private OutboundExchange? _exchange;
    private OutboundResponse? _response;
    private OutboundException? _failure;
    private bool _isSent;

    internal OutboundResponse Response =>
        _response
        ?? throw PlatformException.InvalidState(
            "The request has no response. Call http_send first."
        );

    internal void Write(ReadOnlySpan<byte> bytes)
    {
        ThrowUnlessOpen();
        try
        {
            _body ??= GuestOutbound.CreateBody(guest);
            _exchange ??= GuestOutbound.Send(guest, request with { Body = _body });
            while (!bytes.IsEmpty)
            {
                GuestOutbound.Wait(guest, _body.Writable);
                var count = Math.Min(bytes.Length, OutboundLimits.WindowBytes);
                _body.Write(bytes[..count]);
                bytes = bytes[count..];
            }

            if (_exchange.Response.IsFaulted)
            {
                GuestOutbound.WaitForResponse(guest, _exchange);
            }
        }
        catch (OutboundException failure)
        {
            // The body lacks a part, so a later call must not send the rest.
            _failure = failure;
            throw;
        }
    }

    /// <summary>Ends the body, and returns the status of the response.</summary>
    internal int Send(ReadOnlySpan<byte> bytes)
    {
        ThrowUnlessOpen();
        if (_body is not null)
        {
            Write(bytes);
        }

        _isSent = true;
        _body?.Finish();
        _exchange ??= GuestOutbound.Send(
            guest,
            request with
            {
                Body = bytes.IsEmpty ? null : GuestOutbound.CreateBody(guest, bytes),
            }
        );
        _response = GuestOutbound.WaitForResponse(guest, _exchange);
        return _response.Status;
    }

    internal int Read(Span<byte> into)
    {
        GuestOutbound.Wait(guest, Response.Readable);
        var count = Response.Read(into);
        return count == OutboundResponse.End ? 0 : count;
    }

    public void Dispose() => _exchange?.Dispose();

    private void ThrowUnlessOpen()
    {
        if (_failure is not null)
        {
            throw _failure;
        }

        if (_isSent)
        {
            throw PlatformException.InvalidState("The request has been sent. Open another one.");
        }
    }
}
