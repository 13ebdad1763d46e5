using System.Text;
using Waverless.Wasm.Components.Interfaces.Io;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Http;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components.Interfaces.Http;

/// <summary>The resource <c>incoming-request</c>.</summary>
internal sealed class IncomingRequestResource(GuestRequest request)
{
    private int _children;
    private bool _isConsumed;

    private GuestRequest Request => request;

    internal static void Declare(WitInterface wit) =>
        wit.Resource<IncomingRequestResource>(
                "incoming-request",
                (_, self) => self.DemandNoChildren()
            )
            .Method(
                "method",
                "() -> method",
                (_, self, _) => HttpValues.ToCase(HttpValues.Methods, self.Request.Method)
            )
            .Method(
                "scheme",
                "() -> option<scheme>",
                (_, self, _) =>
                    WitValue.Some(HttpValues.ToCase(HttpValues.Schemes, self.Request.Scheme))
            )
            .Method(
                "authority",
                "() -> option<string>",
                (_, self, _) => WitValue.Some(self.Request.Authority)
            )
            .Method(
                "path-with-query",
                "() -> option<string>",
                (_, self, _) => WitValue.Some(self.Request.PathWithQuery)
            )
            .Method("headers", "() -> fields", (guest, self, _) => self.GetHeaders(guest))
            .Method(
                "consume",
                "() -> result<incoming-body>",
                (guest, self, _) => self.Consume(guest)
            );

    internal static IncomingBody OpenBody(GuestContext guest, GuestRequest request) =>
        new Body(request.HasBody ? GuestInput.Of(guest) : null);

    internal static void AddHeaders(GuestContext guest, GuestRequest request, HttpFields fields)
    {
        var isForSpin = guest.App.Component!.IsForSpin;
        foreach (var (name, value) in request.Headers)
        {
            if (!isForSpin || !SpinHeaders.IsReserved(name))
            {
                fields.AddReceived(guest, name, ToBytes(value));
            }
        }

        foreach (var (name, value) in isForSpin ? SpinHeaders.For(request) : [])
        {
            fields.AddReceived(guest, name, ToBytes(value));
        }
    }

    internal void RemoveChild() => _children--;

    // The server has decoded the bytes of a header as UTF-8.
    private static string ToBytes(string value) =>
        Ascii.IsValid(value) ? value : Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(value));

    private WitValue GetHeaders(GuestContext guest)
    {
        var fields = new HttpFields { IsImmutable = true, Parent = this };
        AddHeaders(guest, request, fields);
        _children++;
        return WitValue.Own(fields);
    }

    private WitValue Consume(GuestContext guest)
    {
        if (_isConsumed)
        {
            return WitValue.Error();
        }

        _isConsumed = true;
        return WitValue.Ok(WitValue.Own(OpenBody(guest, request)));
    }

    private void DemandNoChildren()
    {
        if (_children > 0)
        {
            throw WasiResource.Trap(
                "The component dropped the incoming-request before its headers. Drop the headers first."
            );
        }
    }

    private sealed class Body(GuestInput? input) : IncomingBody
    {
        internal override Task Readable => input?.Ready ?? Task.CompletedTask;

        internal override int Read(GuestContext guest, Span<byte> into) =>
            input is null || input.IsAtEnd ? End : input.ReadAvailable(into);
    }
}
