using System.Net;

namespace Waverless.EndToEnd.Components;

/// <summary>The guest returns the response, or the error codes of the call and its outcome.</summary>
[Collection(nameof(AsyncComponentNode))]
public sealed class AsyncClientTests(AsyncComponentNode fixture)
{
    private const string ReadTimeout = "09 ";
    private const string Denied = "15 ";
    private const string Internal = "38 ";

    [Theory]
    [InlineData("web/get", "/?a=1", "GET?a=1", "")]
    [InlineData("web/forward", "/?a=1", "GET?a=1", "")]
    [InlineData("web/post", "/", "POSTchunked", "tea")]
    [InlineData("web/post-broken", "/", null, Internal + Internal)]
    [InlineData("web/post-trailers", "/", null, Internal + Internal)]
    [InlineData("web/impatient", "/silent", null, ReadTimeout + ReadTimeout)]
    [InlineData("web/cancel", "/silent", null, "00 " + Internal)]
    [InlineData("closed/get", "/", null, Denied + Denied)]
    public async Task A_request_ends_with_a_response_or_an_error_code(
        string check,
        string path,
        string? reply,
        string body
    )
    {
        using var response = await GetAsync(check, path);

        Assert.Equal(body, await response.Content.ReadAsStringAsync());
        Assert.Equal(
            reply,
            response.Headers.TryGetValues("X-Reply", out var values) ? values.Single() : null
        );
    }

    [Theory]
    [InlineData(false, "POST")]
    [InlineData(true, "POSTchunked")]
    public async Task A_forwarded_request_and_its_response_pass_large_bodies(
        bool isChunked,
        string reply
    )
    {
        var text = string.Join(' ', Enumerable.Range(0, 500_000));
        using var request = new HttpRequestMessage(
            HttpMethod.Post,
            $"/async/web/forward?{fixture.Server}/"
        );
        request.Content = new StringContent(text);
        request.Headers.TransferEncodingChunked = isChunked;

        using var response = await fixture.Node.Client.SendAsync(request);

        Assert.True(text == await response.Content.ReadAsStringAsync());
        Assert.Equal([reply], response.Headers.GetValues("X-Reply"));
    }

    [Fact]
    public async Task The_deadline_ends_the_wait_for_a_server()
    {
        using var response = await GetAsync("brief/get", "/silent");

        Assert.Contains(
            "deadline",
            await response.Content.ReadAsStringAsync(),
            StringComparison.Ordinal
        );
    }

    // The server answers only when both requests have arrived, and the node has one guest thread.
    [Fact]
    public async Task A_component_that_waits_for_a_server_holds_no_thread()
    {
        var responses = await Task.WhenAll(
            GetAsync("web/get", "/meet"),
            GetAsync("web/get", "/meet")
        );

        Assert.All(responses, response => Assert.Equal(HttpStatusCode.OK, response.StatusCode));
    }

    private Task<HttpResponseMessage> GetAsync(string check, string path) =>
        fixture.Node.Client.GetAsync($"/async/{check}?{fixture.Server}{path}");
}
