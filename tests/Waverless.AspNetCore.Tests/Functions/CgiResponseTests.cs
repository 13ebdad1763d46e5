using System.Text;
using Microsoft.AspNetCore.Http;
using Waverless.Events;
using Waverless.Invocations;

namespace Waverless.AspNetCore.Functions;

/// <summary>Responses that start with headers, in the format of CGI programs.</summary>
public sealed class CgiResponseTests
{
    [Theory]
    [InlineData("Status: 404 Not Found\nContent-Type: text/html\n\n<p>no</p>", 404, "<p>no</p>")]
    [InlineData("Content-Type: text/html\r\n\r\n", 200, "")]
    [InlineData("\nbody: 1\n\nrest", 200, "body: 1\n\nrest")]
    [InlineData("Location: /shop\n\n", 302, "")]
    [InlineData("Location: /shop\nStatus: 201\n\n", 201, "")]
    public async Task The_response_has_the_status_and_body_that_the_program_wrote(
        string reply,
        int status,
        string body
    )
    {
        var (response, text) = await WriteAsync(reply);
        Assert.Equal((status, body), (response.StatusCode, text));
    }

    [Fact]
    public async Task Headers_are_copied_except_for_content_length_and_transfer_encoding()
    {
        var (response, _) = await WriteAsync(
            "Content-Type: image/png\nSet-Cookie: a=1\nSet-Cookie: b=2\nContent-Length: 900\n"
                + "Transfer-Encoding: chunked\n\nabc"
        );
        Assert.Equal("image/png", response.ContentType);
        Assert.Equal(["a=1", "b=2"], response.Headers.SetCookie.AsEnumerable());
        Assert.Equal(3, response.ContentLength);
        Assert.False(response.Headers.ContainsKey("Transfer-Encoding"));
    }

    [Theory]
    [InlineData("<p>no headers</p>")]
    [InlineData("hello\n\nworld")]
    [InlineData("Status: 99\n\n")]
    [InlineData("Status: fine\n\n")]
    [InlineData("X-A: 1\nbad name: 2\n\n")]
    [InlineData("X-A: a\0b\n\n")]
    [InlineData("")]
    public async Task Output_without_valid_headers_returns_500_with_an_example_header(string reply)
    {
        var (response, text) = await WriteAsync(reply);
        Assert.Equal(500, response.StatusCode);
        Assert.Contains("Content-Type: text/html", text, StringComparison.Ordinal);
        Assert.False(response.Headers.ContainsKey("X-A"));
    }

    [Theory]
    [InlineData("Set-Cookie: a=1\nContent-Type: text/html\n\ntea", 200, "\"result\":\"tea\"")]
    [InlineData("Set-Cookie: a=1\nStatus: 404\n\nnothing", 404, "nothing")]
    public async Task A_caller_that_waits_for_the_cascade_also_gets_the_headers(
        string reply,
        int status,
        string body
    )
    {
        var (response, text) = await WriteAsync(
            reply,
            new CascadeReport(1, true, 1, 0, 1, default)
        );
        Assert.Equal(status, response.StatusCode);
        Assert.Equal("a=1", response.Headers.SetCookie);
        Assert.Contains(body, text, StringComparison.Ordinal);
    }

    private static async Task<(HttpResponse Response, string Text)> WriteAsync(
        string response,
        CascadeReport? cascade = null
    )
    {
        var body = new MemoryStream();
        var context = new DefaultHttpContext();
        context.Response.Body = body;
        context.Features.Set(CgiResponse.Instance);
        var result = InvocationResult.Completed(Encoding.UTF8.GetBytes(response)) with
        {
            Cascade = cascade,
        };
        await FunctionResponder.WriteAsync(context, result);
        await context.Response.CompleteAsync();
        return (context.Response, Encoding.UTF8.GetString(body.ToArray()));
    }
}
