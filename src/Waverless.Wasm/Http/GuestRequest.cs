using System.Collections.Immutable;
using Waverless.Invocations;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Http;

/// <summary>
/// The head of the request that started a guest. <see cref="GuestInput"/> has the body. An invocation
/// without an HTTP request appears as <c>POST /</c>.
/// </summary>
internal sealed class GuestRequest : IGuestState
{
    private Invocation? _call;
    private IncomingRequest? _request;

    /// <summary>Whether an HTTP request started the invocation, at once or through a queue.</summary>
    internal bool IsHttp => _request is not null;

    internal string Method => _request?.Method ?? "POST";

    /// <summary><c>http</c> or <c>https</c>.</summary>
    internal string Scheme => Target.Scheme;

    /// <summary>Host and port that the client addressed. <c>localhost</c> if they are unknown.</summary>
    internal string Authority => FindHeader("Host") is { Length: > 0 } host ? host : "localhost";

    /// <summary>Path of the function, such as <c>/api/shop/web</c>. Percent-encoded.</summary>
    internal string BasePath => Target.BasePath;

    /// <summary>
    /// Path below the function as the client encoded it, such as <c>/orders/7</c>. Empty if there is none.
    /// </summary>
    internal string Path => IsHttp ? Target.Path : "";

    /// <summary>Query string without the question mark.</summary>
    internal string Query => _request?.Query ?? "";

    /// <summary>The target for a router that was written for <c>/</c>. Begins with a slash.</summary>
    internal string PathWithQuery =>
        string.Concat(Path.Length == 0 ? "/" : Path, Query.Length == 0 ? "" : "?", Query);

    /// <summary>The headers. Names can have any case and can repeat.</summary>
    internal ImmutableArray<KeyValuePair<string, string>> Headers =>
        _request is { Headers.IsEmpty: false } ? _request.Headers
        : _call!.Payload.ContentType is { } type ? [new("Content-Type", type)]
        : [];

    /// <summary>Whether the input is a body. False for GET and HEAD, whose input is the query.</summary>
    internal bool HasBody => !HttpHead.HasNoBody(Method);

    private HttpTarget Target =>
        _request?.Target
        ?? HttpTarget.OfRecorded(_call!.Address, _request?.Path ?? $"/{_call.Address}");

    internal static GuestRequest Of(GuestContext guest)
    {
        var request = guest.States.Get<GuestRequest>();
        if (request._call is null)
        {
            (request._call, request._request) = (guest.Call, guest.Call.HttpRequest);
        }

        return request;
    }

    /// <summary>Returns the value of a header. Null if there is none.</summary>
    internal string? FindHeader(string name) => RequestValues.Find(Headers, name);

    public void Clear() => (_call, _request) = (null, null);
}
