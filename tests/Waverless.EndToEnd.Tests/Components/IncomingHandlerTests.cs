using System.Net;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.EndToEnd.Hosts;
using Waverless.Invocations;

namespace Waverless.EndToEnd.Components;

/// <summary>Most rules are checked inside the guest, which fails with the line of a broken check.</summary>
public abstract class IncomingHandlerTests(ComponentNode fixture)
{
    private LiveNode Node => fixture.Node;

    [Theory]
    [InlineData("streams", "a\0\0cdef")]
    [InlineData("clocks", "")]
    [InlineData("length?3", "abc")]
    [InlineData("finished-first?early", "early")]
    [InlineData("no-body", "")]
    [InlineData("dropped-fields", "")]
    [InlineData("config?color", "green green color green ")]
    [InlineData("config?token", "opensesame opensesame color green ")]
    public async Task A_component_that_follows_the_rules_gets_the_documented_results(
        string path,
        string expected
    ) => Assert.Equal(expected, await Node.TextAsync($"wasi/web/{path}", "abcdef"));

    [Theory]
    [InlineData("web/no-response", "ended without a response")]
    [InlineData("web/error?sold-out", "sold-out")]
    [InlineData("web/unfinished?half", "did not finish the body")]
    [InlineData("web/dropped?half", "did not finish the body")]
    [InlineData("web/length?2", "3 bytes, but its Content-Length is 2")]
    [InlineData("web/length?4", "3 bytes, but its Content-Length is 4")]
    [InlineData("web/length?many", "one number for Content-Length")]
    [InlineData("web/live-output", "outgoing-body whose stream is open")]
    [InlineData("web/live-input", "incoming-body whose stream is open")]
    [InlineData("web/live-headers", "before its headers")]
    [InlineData("web/empty-poll", "0 pollables")]
    [InlineData("web/large-poll", "32769 pollables")]
    [InlineData("web/large-write", "permits 1048576")]
    [InlineData("web/large-fields", "262144 bytes")]
    [InlineData("web/large-head", "65536 bytes")]
    [InlineData("web/many-fields", "67108864 bytes")]
    [InlineData("brief/sleep", "deadline")]
    public async Task A_component_that_breaks_a_rule_or_limit_fails_with_the_reason(
        string path,
        string reason
    )
    {
        using var response = await Node.CallAsync($"wasi/{path}");

        var problem = await response.Content.ReadAsStringAsync();
        Assert.False(response.IsSuccessStatusCode, problem);
        Assert.True(problem.Contains(reason, StringComparison.Ordinal), problem);
        Assert.DoesNotContain("check in line", problem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("GET", "0")]
    [InlineData("PURGE", "PURGE")]
    public async Task A_component_sees_the_request_below_its_function(string method, string seen)
    {
        using var request = new HttpRequestMessage(new(method), "/wasi/web/a%2Fb?c=d");
        request.Headers.Add("X-Tenant", "Acme");
        request.Headers.Add("Spin-Path-Info", "/from-client");

        using var response = await Node.Client.SendAsync(request);

        var text = await response.Content.ReadAsStringAsync();
        Assert.StartsWith(
            $"{seen} 0 {Node.Address.Authority} /a%2Fb?c=d ",
            text,
            StringComparison.Ordinal
        );
        Assert.Contains(" x-tenant Acme ", text, StringComparison.Ordinal);
        Assert.Contains(" spin-path-info /a%2Fb ", text, StringComparison.Ordinal);
        Assert.DoesNotMatch("from-client| host |c=d$", text);
    }

    [Fact]
    public async Task Fields_are_validated_and_repeated_headers_reach_the_client()
    {
        using var response = await Node.CallAsync("wasi/web/fields");

        Assert.Equal("", await response.Content.ReadAsStringAsync());
        Assert.Equal(HttpStatusCode.Created, response.StatusCode);
        Assert.Equal(["a=1", "b=2"], response.Headers.GetValues("Set-Cookie"));
    }

    [Theory]
    [InlineData("log?late", "orders: late")]
    [InlineData("trailers", "trailers of the response were discarded")]
    public async Task Log_entries_and_discarded_trailers_reach_the_log(string path, string entry)
    {
        await Node.TextAsync($"wasi/web/{path}", new string('a', 1 << 20));

        Assert.Contains(
            Node.Log.Of(LogLevel.Warning),
            line => line.Contains(entry, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task The_client_receives_the_body_so_far_while_the_component_waits()
    {
        await using var body = await Node.Client.GetStreamAsync("/wasi/web/event?first");

        var first = new byte[5];
        await body.ReadExactlyAsync(first);
        Assert.Equal("first"u8, first);
    }

    [Fact]
    public async Task A_call_from_host_code_is_a_post_and_an_error_status_fails_it()
    {
        var invoker = Node.Services.GetRequiredService<IFunctionInvoker>();

        var accepted = await invoker.InvokeAsync(
            new InvocationRequest("wasi/web", Payload.FromText("tea"))
        );
        var refused = await invoker.InvokeAsync(
            new InvocationRequest("wasi/web", Payload.FromText("refuse"))
        );

        Assert.Equal("tea", Encoding.UTF8.GetString(accepted.Body.Span));
        Assert.Equal(InvocationStatus.Failed, refused.Status);
        Assert.Contains("POST / with 422: refuse", refused.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Location", "utf-8", "/grün?a=%20", "/gr%C3%BCn?a=%20")]
    [InlineData("Location", "latin1", "/grün", "/gr%C3%BCn")]
    [InlineData(
        "Content-Disposition",
        "utf-8",
        "attachment; filename=\"5 €.txt\"",
        "attachment; filename=\"5 %E2%82%AC.txt\"; filename*=utf-8''5%20%E2%82%AC.txt"
    )]
    [InlineData("X-Color", "utf-8", "grün", null)]
    public async Task Only_URLs_and_file_names_in_headers_are_converted_to_ASCII(
        string name,
        string encoding,
        string value,
        string? sent
    )
    {
        using var content = new StringContent(value, Encoding.GetEncoding(encoding));

        using var response = await Node.Client.PostAsync($"/wasi/web/header?{name}", content);

        var headers = response.Headers.NonValidated.Concat(response.Content.Headers.NonValidated);
        Assert.Equal(
            sent,
            headers.Where(one => one.Key == name).Select(one => $"{one.Value}").SingleOrDefault()
        );
        Assert.Equal(sent is not null, response.IsSuccessStatusCode);
    }

    [Fact]
    public async Task A_component_for_the_release_candidate_sends_requests_and_responds()
    {
        var manifest = $"fns: {{web: {{http.any: , http_out: ['{fixture.Server}']}}}}";
        await Node.DeployAsync("old", Zip.App(manifest, TestApps.Wasm("http_candidate")));

        using var response = await Node.CallAsync($"old/web/{fixture.Server}/echo");
        using var late = await Node.CallAsync($"old/web/{fixture.Server}/silent");
        using var denied = await Node.CallAsync($"old/web/{Node.Address.Authority}/echo");

        Assert.Equal("tea", await response.Content.ReadAsStringAsync());
        Assert.Equal(HttpStatusCode.Created, response.StatusCode);
        Assert.Equal(["1", "2"], response.Headers.GetValues("x-a"));
        Assert.Matches("-timeout", await late.Content.ReadAsStringAsync());
        Assert.Matches("HTTP-request-denied", await denied.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task A_Rust_component_greets_and_echoes_a_large_body()
    {
        await Node.DeployAsync("small", Zip.Guest("http_component"));
        var text = string.Join(' ', Enumerable.Range(0, 300_000));

        Assert.Equal("hello", await Node.TextAsync("small/web"));
        Assert.Equal(text, await Node.TextAsync("small/web/echo", text));
    }
}

[Collection(nameof(PooledComponentNode))]
public sealed class PooledIncomingHandlerTests(PooledComponentNode fixture)
    : IncomingHandlerTests(fixture);

[Collection(nameof(ApiComponentNode))]
public sealed class ApiIncomingHandlerTests(ApiComponentNode fixture)
    : IncomingHandlerTests(fixture);
