namespace Waverless.EndToEnd.Components;

/// <summary>The guest responds with the status, X-Reply and the body, or with an error code.</summary>
public abstract class OutgoingHandlerTests(ComponentNode fixture)
{
    private const string ReadTimeout = "9 ";
    private const string Denied = "15 ";
    private const string BodySize = "17 ";

    [Theory]
    [InlineData("web/get", "/?a=1", "200 GET?a=1 ")]
    [InlineData("web/post", "/", "200 POST ")]
    [InlineData("web/get", "/redirect", "302 ")]
    [InlineData("web/twice", "/meet", "200 200 ")]
    [InlineData("web/first-byte", "/silent", ReadTimeout)]
    [InlineData("web/between-bytes", "/stall", "200 " + ReadTimeout)]
    [InlineData("web/post-dropped", "/", BodySize)]
    [InlineData("web/invalid-calls", "/", "")]
    [InlineData("narrow/get", "/", Denied)]
    public async Task A_request_ends_with_a_response_or_an_error_code(
        string check,
        string path,
        string expected
    )
    {
        using var response = await fixture.Node.Client.GetAsync(
            $"/wasi/{check}?{fixture.Server}{path}"
        );

        Assert.Equal(expected, await response.Content.ReadAsStringAsync());
    }

    [Theory]
    [InlineData(false, "200 POST ")]
    [InlineData(true, "200 POSTchunked ")]
    public async Task A_large_body_passes_through_in_both_directions(bool isChunked, string head)
    {
        var text = string.Join(' ', Enumerable.Range(0, 500_000));
        using var request = new HttpRequestMessage(
            HttpMethod.Post,
            $"/wasi/web/post?{fixture.Server}/"
        );
        request.Content = new StringContent(text);
        request.Headers.TransferEncodingChunked = isChunked;

        using var response = await fixture.Node.Client.SendAsync(request);

        Assert.Equal(head + text, await response.Content.ReadAsStringAsync());
    }
}

[Collection(nameof(PooledComponentNode))]
public sealed class PooledOutgoingHandlerTests(PooledComponentNode fixture)
    : OutgoingHandlerTests(fixture);

[Collection(nameof(ApiComponentNode))]
public sealed class ApiOutgoingHandlerTests(ApiComponentNode fixture)
    : OutgoingHandlerTests(fixture);
