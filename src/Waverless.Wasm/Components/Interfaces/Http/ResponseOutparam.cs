using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components.Interfaces.Http;

/// <summary>The resource <c>response-outparam</c>.</summary>
internal sealed class ResponseOutparam
{
    private string? _error;

    /// <summary>Null until the guest has set a response.</summary>
    internal OutgoingResponse? Response { get; private set; }

    internal static void Declare(WitInterface wit) =>
        wit.Resource<ResponseOutparam>("response-outparam")
            .Static(
                "set",
                "(response-outparam, result<outgoing-response, error-code>)",
                (guest, arguments) => arguments[0].As<ResponseOutparam>().Set(guest, arguments[1])
            )
            .Method(
                "send-informational",
                "(u16, fields) -> result<_, error-code>",
                (_, _, arguments) => RefuseInformational(arguments)
            );

    /// <summary>Returns what a guest that has ended did wrong. Null if its response is complete.</summary>
    internal string? FindFault(GuestContext guest) =>
        Response switch
        {
            null when _error is not null => $"responded with the error {_error}",
            null => "ended without a response. Call 'response-outparam.set'.",
            { Body.Failure: { } failure } => $"did not complete its response. {failure.Message}",
            { Body.IsComplete: false } when !Response.CanOmitBody(guest) =>
                "did not finish the body of its response. Call 'outgoing-body.finish'.",
            _ => null,
        };

    private static WitValue RefuseInformational(ReadOnlySpan<WitValue> arguments)
    {
        const string Reason = "The node does not send informational responses.";
        arguments[1].As<HttpFields>().Dispose();
        return arguments[0].U32 is >= 100 and < 200
            ? HttpError.Internal(Reason).Result
            : HttpError.Named("HTTP-protocol-error", default, Reason).Result;
    }

    private WitValue Set(GuestContext guest, WitValue result)
    {
        if (result.IsOk)
        {
            Response = result.Payload.As<OutgoingResponse>();
            Response.Send(guest);
        }
        else
        {
            _error = HttpError.Describe(result.Payload);
        }

        return default;
    }
}
