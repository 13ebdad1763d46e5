using System.Text;
using Waverless.Invocations;
using Waverless.Wasm.Outbound;

namespace Waverless.AspNetCore.Outbound;

/// <summary>Bodies, redirects, timeouts and limits of outbound requests.</summary>
public sealed class OutboundRequestTests : IAsyncLifetime
{
    private readonly OutboundHost _host = new();
    private LoopbackServer _server = null!;

    private OutboundSession Session => field ??= _host.Begin(_server.Host);

    public async ValueTask InitializeAsync() => _server = await LoopbackServer.StartAsync();

    public ValueTask DisposeAsync()
    {
        _host.Dispose();
        return _server.DisposeAsync();
    }

    [Fact]
    public async Task A_request_has_its_headers_body_and_trace_but_no_cookies()
    {
        await Session.GetAsync(_server.Url);
        var exchange = Session.Send(
            new("PUT", _server.Url)
            {
                Headers = [new("Content-Type", "a/b"), new("Host", _server.Host)],
                Body = Session.CreateBody("abc"u8),
            }
        );

        Assert.Equal("PUTabc", await exchange.ReadAsync());
        var (seen, headers) = (_server.Requests.Last(), (await exchange.Response).Headers);
        Assert.Equal(
            ("a/b", "3", "a=b"),
            (seen["content-type"], seen["content-length"], seen["tracestate"])
        );
        Assert.Equal($"00-{1:x16}{2:x16}-{3:x16}-01", seen["traceparent"]);
        Assert.DoesNotContain("cookie", seen);
        Assert.Equal(
            ["a=1", "b=2"],
            headers.Where(h => h.Key == "set-cookie").Select(h => h.Value)
        );
        Assert.DoesNotContain(headers, header => header.Key == "transfer-encoding");
    }

    [Fact]
    public async Task Loopback_needs_an_entry_with_the_name_and_the_port()
    {
        var named = $"localhost:{new Uri(_server.Url).Port}";
        Assert.Equal("HttpRequestDenied", await _host.Begin("127.0.0.1").GetAsync(_server.Url));
        Assert.Equal("HttpRequestDenied", await Session.GetAsync($"http://{named}"));
        Assert.Empty(_server.Requests);
        Assert.Equal("GET", await _host.Begin(named).GetAsync($"http://{named}"));
    }

    [Fact]
    public async Task A_streamed_body_is_sent_while_it_is_written()
    {
        var (body, expected) = (Session.CreateBody(), new StringBuilder("POST"));
        var exchange = Session.Send(new("POST", _server.Url) { Body = body });
        for (var letter = 'a'; letter <= 'z'; letter++)
        {
            await body.Writable;
            body.Write(Encoding.ASCII.GetBytes(new string(letter, 50_000)));
            expected.Append(letter, 50_000);
            await Eventually.HoldsAsync(() => !_server.Requests.IsEmpty);
        }

        body.Finish();
        Assert.Equal($"{expected}", await exchange.ReadAsync());
    }

    [Fact]
    public async Task An_empty_streamed_body_is_omitted()
    {
        var body = Session.CreateBody();
        var exchange = Session.Send(new("GET", _server.Url) { Body = body });
        body.Finish();
        Assert.Equal("GET", await exchange.ReadAsync());
        Assert.DoesNotContain("transfer-encoding", _server.Requests.Single());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_incomplete_request_body_fails_the_request(bool hasLength)
    {
        var body = Session.CreateBody();
        var exchange = Session.Send(
            new("POST", _server.Url)
            {
                Body = body,
                Headers = hasLength ? [new("Content-Length", "4")] : [],
            }
        );
        body.Write("abc"u8);
        await Eventually.HoldsAsync(() => !_server.Requests.IsEmpty);
        if (hasLength)
        {
            Assert.Throws<OutboundException>(body.Finish);
        }
        else
        {
            body.Abort();
        }

        Assert.Equal("HttpRequestBodySize", await exchange.ReadAsync());
    }

    [Theory]
    [InlineData("partial", "^GET$")]
    [InlineData("broken", "ConnectionTerminated|HttpResponseIncomplete")]
    public async Task A_response_is_read_while_it_arrives(string path, string rest)
    {
        var exchange = Session.Send(new("GET", $"{_server.Url}/{path}"));
        var response = await exchange.Response;
        await response.Readable;
        Assert.Equal((6, 0), (response.Read(new byte[9]), response.Read(new byte[9])));
        _server.Release();
        Assert.Matches(rest, await exchange.ReadAsync());
    }

    [Theory]
    [InlineData(301, "POST", "GET")]
    [InlineData(302, "PUT", "PUTabc")]
    [InlineData(303, "PUT", "GET")]
    [InlineData(307, "POST", "POSTabc")]
    [InlineData(308, "POST", "POSTabc")]
    public async Task A_redirect_is_followed_on_request(int status, string method, string expected)
    {
        var request = new OutboundRequest(method, _server.Redirect(status, "/"));
        Assert.Equal(status, (await Session.Send(request).Response).Status);
        Assert.Equal(
            expected,
            await Session.AskAsync(
                request with
                {
                    FollowsRedirects = true,
                    Body = Session.CreateBody("abc"u8),
                }
            )
        );
    }

    [Fact]
    public async Task A_redirect_to_a_host_without_an_entry_is_denied()
    {
        await using var other = await LoopbackServer.StartAsync();
        Assert.Equal("HttpRequestDenied", await Session.GetAsync(_server.Redirect(302, other.Url)));
        Assert.Empty(other.Requests);
    }

    [Fact]
    public async Task Endless_redirects_and_large_headers_fail()
    {
        Assert.Equal("LoopDetected", await Session.GetAsync($"{_server.Url}/302"));
        Assert.Equal(OutboundLimits.RedirectsMax + 1, _server.Requests.Count);
        Assert.Equal(
            "HttpResponseHeaderSectionSize",
            await Session.GetAsync($"{_server.Url}/large")
        );
    }

    [Fact]
    public async Task Each_timeout_aborts_its_request()
    {
        var (held, limit) = (
            new OutboundRequest("GET", $"{_server.Url}/held"),
            TimeSpan.FromSeconds(1)
        );
        var whole = Session.Send(held with { Timeout = limit });
        var first = Session.Send(
            held with
            {
                FirstByteTimeout = limit,
                Timeout = TimeSpan.MaxValue,
            }
        );
        var between = Session.Send(
            new("GET", $"{_server.Url}/partial") { BetweenBytesTimeout = limit }
        );
        await (await between.Response).Readable;
        var all = Task.WhenAll(whole.ReadAsync(), first.ReadAsync(), between.ReadAsync());
        await Eventually.HoldsAsync(() => _server.Held == 3);

        _host.Time.Advance(limit);

        Assert.Equal(
            ["HttpResponseTimeout", "ConnectionReadTimeout", "ConnectionReadTimeout"],
            await all
        );
        await Eventually.HoldsAsync(() => _server.Held == 0);
    }

    [Theory]
    [InlineData("deadline", InvocationStatus.TimedOut)]
    [InlineData("caller", InvocationStatus.Cancelled)]
    [InlineData("return", InvocationStatus.Cancelled)]
    public async Task Requests_end_with_their_invocation(string cause, InvocationStatus status)
    {
        using var caller = new CancellationTokenSource();
        var session = _host.Begin(_server.Host, caller: caller);
        var body = session.CreateBody();
        var waiting = session.Send(new("POST", $"{_server.Url}/held") { Body = body });
        var unread = session.Send(new("GET", $"{_server.Url}/partial"));
        body.Write("a"u8);
        await unread.Response;
        await Eventually.HoldsAsync(() => _server.Held == 2);

        Action end = cause switch
        {
            "deadline" => () => _host.Time.Advance(TimeSpan.FromMinutes(1)),
            "caller" => caller.Cancel,
            _ => session.Dispose,
        };
        end();

        Assert.True(body.IsClosed);
        Assert.Equal(
            status,
            (await Assert.ThrowsAsync<InvocationRefusedException>(waiting.ReadAsync)).Status
        );
        await Assert.ThrowsAsync<InvocationRefusedException>(unread.ReadAsync);
        await Assert.ThrowsAsync<InvocationRefusedException>(() => session.GetAsync(_server.Url));
        await Eventually.HoldsAsync(() => _server.Held == 0);
    }

    [Fact]
    public async Task Open_requests_are_limited_per_invocation_and_per_app()
    {
        _host.Set("RequestsPerAppMax", $"{OutboundLimits.OpenRequestsMax + 1}");
        var open = Enumerable
            .Range(0, OutboundLimits.OpenRequestsMax)
            .Select(_ => Open(Session))
            .ToList();
        Assert.Equal("ConnectionLimitReached", await Session.GetAsync(_server.Url));

        Open(_host.Begin(_server.Host));
        Assert.Equal(
            "ConnectionLimitReached",
            await _host.Begin(_server.Host).GetAsync(_server.Url)
        );
        Assert.Equal("GET", await _host.Begin(_server.Host, "other").GetAsync(_server.Url));

        open[0].Dispose();
        Assert.Equal("GET", await Session.GetAsync(_server.Url));
        Assert.Equal("GET", await Session.GetAsync(_server.Url));

        OutboundExchange Open(OutboundSession session) =>
            session.Send(new("POST", _server.Url) { Body = session.CreateBody() });
    }

    [Fact]
    public async Task Unsent_bytes_are_limited_per_invocation()
    {
        Session.CreateBody(new byte[OutboundLimits.BufferedBytesMax - 1]);
        for (var round = 0; round < 2; round++)
        {
            var body = Session.CreateBody("a"u8);
            Assert.Throws<OutboundException>(() => Session.CreateBody("b"u8));
            Assert.Equal("PUTa", await Session.AskAsync(new("PUT", _server.Url) { Body = body }));
        }
    }
}
