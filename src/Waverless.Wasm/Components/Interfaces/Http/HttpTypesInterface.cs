using Waverless.Wasm.Components.Model;

namespace Waverless.Wasm.Components.Interfaces.Http;

/// <summary>Declares <c>wasi:http/types</c>.</summary>
internal static class HttpTypesInterface
{
    internal const string Name = "wasi:http/types";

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
}
