using Waverless.Wasm.Components.Interfaces.Io;
using Waverless.Wasm.Components.Model;

namespace Waverless.Wasm.Components.Interfaces.Http;

/// <summary>Declares <c>wasi:http/types</c>, and converts its methods and schemes.</summary>
internal static class HttpTypesInterface
{
    internal const string Name = "wasi:http/types";

    /// <summary>The named cases of <c>method</c>.</summary>
    internal static readonly string[] Methods =
        "GET HEAD POST PUT DELETE CONNECT OPTIONS TRACE PATCH".Split();

    /// <summary>The named cases of <c>scheme</c>.</summary>
    internal static readonly string[] Schemes = ["http", "https"];

    internal static void Declare(WitInterface wit)
    {
        wit.Use("wasi:io/error", "error as io-error");
        wit.Use("wasi:io/poll", "pollable");
        wit.Use("wasi:io/streams", "input-stream", "output-stream");
        wit.Type(
            "method",
            "variant { get, head, post, put, delete, connect, options, trace, patch, other(string) }"
        );
        wit.Type("scheme", "variant { HTTP, HTTPS, other(string) }");
        HttpError.Declare(wit);
        HttpFields.Declare(wit);
        IncomingRequestResource.Declare(wit);
        IncomingBody.Declare(wit);
        FutureTrailers.Declare(wit);
        OutgoingResponse.Declare(wit);
        OutgoingBody.Declare(wit);
        ResponseOutparam.Declare(wit);
        OutgoingRequest.Declare(wit);
        RequestOptions.Declare(wit);
        FutureResponse.Declare(wit);
        IncomingResponse.Declare(wit);
        new CandidateHttp(wit).DeclareTypes();
    }

    internal static WitValue ToCase(string[] names, string text) =>
        names.AsSpan().IndexOf(text) is >= 0 and var index
            ? WitValue.Variant(index)
            : WitValue.Variant(names.Length, text);

    internal static WitValue FromCase(string[] names, WitValue value) =>
        value.Case < names.Length ? names[value.Case] : value.Payload;

    /// <summary>Traps if the guest gives up a body before it has dropped the body's stream.</summary>
    internal static void DemandDropped(WasiStream? stream, string body)
    {
        if (stream is { IsDropped: false })
        {
            throw WasiResource.Trap(
                $"The component finished or dropped an {body} whose stream is open. Drop the stream first."
            );
        }
    }
}
