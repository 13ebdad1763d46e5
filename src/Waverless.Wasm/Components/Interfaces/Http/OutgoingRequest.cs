using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Http;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Outbound;

namespace Waverless.Wasm.Components.Interfaces.Http;

/// <summary>The resource <c>outgoing-request</c>, and <c>wasi:http/outgoing-handler</c>.</summary>
internal sealed class OutgoingRequest(HttpFields headers) : OutgoingMessage(headers)
{
    private string? _method = "GET";
    private string? _scheme;
    private string? _authority;
    private string? _path;
    private OutboundBody? _content;
    private bool _isSent;

    internal override string SizeError => "HTTP-request-body-size";

    internal override bool IsClosed => IsDropped || _content is { IsClosed: true };

    internal override Task Writable => _content?.Writable ?? Task.CompletedTask;

    public override void Dispose()
    {
        _content?.Abort();
        base.Dispose();
    }

    /// <summary>Copies the method and the target of the invocation's request.</summary>
    internal static OutgoingRequest Like(GuestRequest request) =>
        new(new HttpFields())
        {
            _method = request.Method,
            _scheme = request.Scheme,
            _authority = request.Authority,
            _path = request.PathWithQuery,
        };

    internal static void Declare(WitInterface wit)
    {
        var (methods, schemes) = (HttpValues.Methods, HttpValues.Schemes);
        DeclareParts(wit.Resource<OutgoingRequest>("outgoing-request"))
            .Constructor(
                "(fields)",
                (_, arguments) => WitValue.Own(new OutgoingRequest(arguments[0].As<HttpFields>()))
            )
            .Method(
                "method",
                "() -> method",
                (_, self, _) => HttpValues.ToCase(methods, self._method!)
            )
            .Method(
                "set-method",
                "(method) -> result",
                (guest, self, arguments) =>
                    self.Set(
                        guest,
                        ref self._method,
                        WitValue.Some(HttpValues.FromCase(methods, arguments[0])),
                        OutboundHeaders.IsToken
                    )
            )
            .Method(
                "scheme",
                "() -> option<scheme>",
                (_, self, _) =>
                    self._scheme is { } scheme
                        ? WitValue.Some(HttpValues.ToCase(schemes, scheme))
                        : WitValue.None
            )
            .Method(
                "set-scheme",
                "(option<scheme>) -> result",
                (guest, self, arguments) =>
                    self.Set(guest, ref self._scheme, SchemeText(arguments[0]), Uri.CheckSchemeName)
            )
            .Method(
                "authority",
                "() -> option<string>",
                (_, self, _) => WitValue.Option(self._authority)
            )
            .Method(
                "set-authority",
                "(option<string>) -> result",
                (guest, self, arguments) =>
                    self.Set(guest, ref self._authority, arguments[0], IsAuthority)
            )
            .Method(
                "path-with-query",
                "() -> option<string>",
                (_, self, _) => WitValue.Option(self._path)
            )
            .Method(
                "set-path-with-query",
                "(option<string>) -> result",
                (guest, self, arguments) =>
                    self.Set(guest, ref self._path, arguments[0], IsPrintable)
            );

        WitValue SchemeText(WitValue option) =>
            option.IsSome ? WitValue.Some(HttpValues.FromCase(schemes, option.Payload)) : option;
    }

    internal static void DeclareHandler(WitInterface wit)
    {
        wit.Use(
            HttpTypesInterface.Name,
            "outgoing-request",
            "request-options",
            "future-incoming-response",
            "error-code"
        );
        wit.Function(
            "handle",
            "(outgoing-request, option<request-options>) -> result<future-incoming-response, error-code>",
            (guest, arguments) =>
                arguments[0]
                    .As<OutgoingRequest>()
                    .Send(
                        guest,
                        arguments[1].IsSome ? arguments[1].Payload.As<RequestOptions>() : null
                    )
        );
        new CandidateHttp(wit).DeclareHandler();
    }

    /// <exception cref="OutboundException">The request is invalid or not allowed.</exception>
    internal ReceivedBody Start(GuestContext guest, RequestOptions? options)
    {
        // Without the slash, the path would continue the authority.
        var url = _authority is null
            ? throw new OutboundException(
                OutboundError.HttpRequestUriInvalid,
                "The request has no authority."
            )
            : $"{_scheme ?? "https"}://{_authority}{(_path is ['/', ..] ? "" : "/")}{_path}";
        var request = new OutboundRequest(_method!, url)
        {
            Headers = Headers.Entries.ToArray(),
            Body = OpenContent(guest),
            ConnectTimeout = options?.ConnectTimeout,
            FirstByteTimeout = options?.FirstByteTimeout,
            BetweenBytesTimeout = options?.BetweenBytesTimeout,
        };
        var bytes = HeldBytes + HttpFields.SizeOf(request.Headers);
        var exchange = GuestOutbound.Send(guest, request);
        _isSent = true;
        ReleaseHead();
        return new(guest, exchange, bytes);
    }

    internal override HttpError? Write(GuestContext guest, ReadOnlySpan<byte> bytes)
    {
        if (_isSent && _content is null)
        {
            return HttpError.Named(
                "HTTP-request-length-required",
                default,
                "A GET or HEAD request with a streamed body needs a Content-Length."
            );
        }

        try
        {
            (_content ??= GuestOutbound.CreateBody(guest)).Write(bytes);
            return null;
        }
        catch (OutboundException failure)
        {
            return HttpError.From(guest, failure);
        }
    }

    internal override HttpError CheckTrailers(GuestContext guest) =>
        HttpError.Internal(
            "The node cannot send the trailers of a request. Use headers or the body."
        );

    internal override void EndBody(bool isComplete)
    {
        if (isComplete)
        {
            _content?.Finish();
        }
        else
        {
            _content?.Abort();
        }
    }

    protected override void ReleaseHead()
    {
        _method = _scheme = _authority = _path = null;
        base.ReleaseHead();
    }

    private static bool IsPrintable(string text) =>
        !text.AsSpan().ContainsAnyInRange('\0', ' ')
        && !text.Contains('\x7f', StringComparison.Ordinal);

    private static bool IsAuthority(string text) =>
        IsPrintable(text)
        && !text.AsSpan().ContainsAny(@"/\?#")
        && Uri.TryCreate($"http://{text}/", UriKind.Absolute, out _);

    private WitValue Set(
        GuestContext guest,
        ref string? part,
        WitValue option,
        Predicate<string> isValid
    )
    {
        if (option.IsSome && option.Payload.Span.Length > OutboundLimits.UrlCharsMax)
        {
            return WitValue.Error();
        }

        var text = option.IsSome ? option.Payload.Text : null;
        if (text is not null && !isValid(text))
        {
            return WitValue.Error();
        }

        part = text;
        Hold(guest, string.Concat(_method, _scheme, _authority, _path).Length - HeldBytes);
        return WitValue.Ok();
    }

    private WitValue Send(GuestContext guest, RequestOptions? options)
    {
        try
        {
            return WitValue.Ok(WitValue.Own(new FutureResponse(Start(guest, options))));
        }
        catch (OutboundException refusal)
        {
            Dispose();
            return HttpError.From(guest, refusal).Result;
        }
    }

    private OutboundBody? OpenContent(GuestContext guest)
    {
        // Some clients open the body of a GET request and finish it only after the response.
        var hasNone =
            Body is { WrittenBytes: 0, Failure: null }
            && _method is "GET" or "HEAD"
            && Length is null;
        if (Body is null || hasNone)
        {
            return null;
        }

        _content ??= GuestOutbound.CreateBody(guest);
        if (Body.HasEnded)
        {
            EndBody(Body.IsComplete);
        }

        return _content;
    }
}
