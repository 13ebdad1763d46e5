using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Http;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components.Interfaces.Http;

/// <summary>The resource <c>request</c>.</summary>
internal sealed class AsyncRequest : AsyncMessage
{
    private const string Former = "[method]outgoing-request";

    private readonly OutgoingRequest _head;

    // Null until the guest uses the body of the invocation's request, and after the content is taken.
    private MessageContent? _content;

    // Null unless the headers of the invocation's request are still to be copied.
    private GuestRequest? _uncopied;

    /// <summary>Creates the invocation's request.</summary>
    internal AsyncRequest(GuestRequest request)
    {
        _head = OutgoingRequest.Like(request);
        _uncopied = request;
    }

    private AsyncRequest(HttpFields headers, MessageContent content)
    {
        _head = new(headers);
        _content = content;
    }

    /// <summary>Null if the request has none.</summary>
    internal RequestOptions? Options { get; private init; }

    public override void Dispose()
    {
        _head.Dispose();
        _content?.Dispose();
    }

    internal static void Declare(WitInterface wit, WitInterface former)
    {
        var request = DeclareParts(wit.Resource<AsyncRequest>("request"))
            .Static(
                "new",
                "(fields, option<stream<u8>>, trailers, option<request-options>) -> tuple<request, outcome>",
                Create
            )
            .Method(
                "get-options",
                "() -> option<request-options>",
                (_, self, _) =>
                    self.Options is { } options
                        ? WitValue.Some(options.Copy(isImmutable: true))
                        : WitValue.None
            );
        DeclarePart("method", "method");
        DeclarePart("scheme", "option<scheme>");
        DeclarePart("authority", "option<string>");
        DeclarePart("path-with-query", "option<string>", SetPath);

        void DeclarePart(string name, string type, WitMethod<WitCall>? decode = null)
        {
            var get = former.CallOf($"{Former}.{name}");
            var set = former.CallOf($"{Former}.set-{name}");
            decode ??= static (guest, call, arguments) => call(guest, arguments);
            request.Method(
                $"get-{name}",
                $"() -> {type}",
                (guest, self, _) => get(guest, [WitValue.Own(self._head)])
            );
            request.Method(
                $"set-{name}",
                $"({type}) -> result",
                (guest, self, arguments) =>
                    decode(guest, set, [WitValue.Own(self._head), arguments[0]])
            );
        }
    }

    internal override OutgoingRequest GetHead(GuestContext guest)
    {
        if (_uncopied is { } request)
        {
            _uncopied = null;
            IncomingRequestResource.AddHeaders(guest, request, _head.Headers);
            _head.Length = _head.Headers.FindLength();
        }

        return _head;
    }

    internal override MessageContent TakeContent(GuestContext guest)
    {
        var content =
            _content ?? new(guest, IncomingRequestResource.OpenBody(guest, GuestRequest.Of(guest)));
        _content = null;
        return content;
    }

    private static WitValue Create(GuestContext guest, ReadOnlySpan<WitValue> arguments)
    {
        var content = new MessageContent(guest, arguments[1], arguments[2], out var outcome);
        var request = new AsyncRequest(arguments[0].As<HttpFields>(), content)
        {
            Options = arguments[3].IsSome ? arguments[3].Payload.As<RequestOptions>() : null,
        };
        return WitValue.Record(WitValue.Own(request), outcome);
    }

    /// <summary>WASI 0.3 refuses relative paths and more characters, and reads no text as the root.</summary>
    private static WitValue SetPath(
        GuestContext guest,
        WitCall set,
        ReadOnlySpan<WitValue> arguments
    )
    {
        var target = arguments[1].IsSome ? arguments[1].Payload.Span : "/"u8;
        var isRelative = target is not ([] or [(byte)'/' or (byte)'?', ..]);
        if (isRelative || (target.IndexOfAny("<>`?"u8) is >= 0 and var at && target[at] != '?'))
        {
            return WitValue.Error();
        }

        return set(guest, [arguments[0], target.IsEmpty ? WitValue.Some("/") : arguments[1]]);
    }
}
