using System.Net;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Kv;

namespace Waverless.AspNetCore.Guests;

/// <summary>Responses of a transactional guest that sets its own head and streams by default.</summary>
public sealed class GuestResponseTests
{
    private const int Held = 256 << 10;
    private const int HeldForCommit = 4 << 20;
    private const int Kept = 2 << 20;
    private const string Manifest =
        "fns: {web: {http.any: , calls: [test/change], kvs: {a: [get], b: [set]}}}";

    [Fact]
    public async Task A_response_is_held_up_to_its_limit()
    {
        await using var node = await StartAsync();

        Assert.Equal("500", await node.Client.AskAsync($"GET /app/web?fill={Held}&fail"));
        await AssertAbortedAsync(node, $"GET /app/web?fill={Held + 1}&fail");
    }

    [Fact]
    public async Task A_conflict_runs_the_guest_again_while_its_response_is_held()
    {
        await using var node = await StartAsync();

        var text = await node.Client.AskAsync($"GET /app/web?copy&fill={HeldForCommit - 1}");

        Assert.Equal(('1', HeldForCommit), (text[0], text.Length));
        await AssertAbortedAsync(node, $"GET /app/web?copy&fill={HeldForCommit}");
    }

    [Theory]
    [InlineData("echo=3", 3, "abc1")]
    [InlineData("echo=0", Kept, "1")]
    [InlineData("once=1", 100_000, "a1")]
    [InlineData("echo=0", Kept + 1, "409")]
    public async Task A_conflict_repeats_a_streamed_input_up_to_its_limit(
        string step,
        int length,
        string response
    )
    {
        await using var node = await StartAsync();
        var body = Encoding.ASCII.GetBytes("abc".PadRight(length));

        var text = await node.Client.AskAsync(
            $"POST /app/web?{step}&copy",
            body,
            ("Transfer-Encoding", "chunked")
        );

        Assert.Equal(response, text);
    }

    [Fact]
    public async Task A_response_with_all_its_bytes_is_incomplete_until_the_commit()
    {
        await using var node = await StartAsync();

        using var whole = await node.Client.CallAsync(
            "GET /app/web?head=200,Content-Length,2&print=ab&flush"
        );

        Assert.Equal(2, whole.Content.Headers.ContentLength);
        Assert.Equal("ab", await whole.Content.ReadAsStringAsync());
        await AssertAbortedAsync(
            node,
            "GET /app/web?head=200,Content-Length,1&copy&flush&sleep=20"
        );
        await AssertAbortedAsync(node, "GET /app/web?head=204&flush&sleep=20&fail");
    }

    [Theory]
    [InlineData("a")]
    [InlineData("abc")]
    public async Task A_wrong_content_length_fails_the_invocation(string body)
    {
        await using var node = await StartAsync();
        const string Request = "GET /app/web?head=200,Content-Length,2";

        Assert.Equal("500", await node.Client.AskAsync($"{Request}&print={body}"));
        await AssertAbortedAsync(node, $"{Request}&flush&print={body}");
    }

    [Theory]
    [InlineData("")]
    [InlineData("&flush")]
    public async Task Headers_repeat_and_responses_without_a_body_have_none(string flush)
    {
        await using var node = await StartAsync();

        using var head = await node.Client.CallAsync(
            $"HEAD /app/web?head=201,Content-Length,7,Set-Cookie,a=1,Set-Cookie,b=2{flush}"
        );

        Assert.Equal(HttpStatusCode.Created, head.StatusCode);
        Assert.Equal(7, head.Content.Headers.ContentLength);
        Assert.Equal(["a=1", "b=2"], head.Headers.GetValues("Set-Cookie"));
        foreach (var status in (string[])["204", "205", "304"])
        {
            Assert.Equal(
                status,
                await node.Client.AskAsync(
                    $"GET /app/web?head={status},Content-Length,9&print=a{flush}"
                )
            );
        }
    }

    [Fact]
    public async Task An_idempotency_key_stores_the_whole_response_of_a_guest_that_flushes()
    {
        await using var node = await StartAsync();
        Task<string> PostAsync() =>
            node.Client.AskAsync(
                "POST /app/web?echo&flush&copy",
                "a"u8.ToArray(),
                ("Idempotency-Key", "k")
            );

        Assert.Equal(["a1", "a1"], [await PostAsync(), await PostAsync()]);
    }

    private static async Task AssertAbortedAsync(WebNode node, string request) =>
        await Assert.ThrowsAsync<HttpRequestException>(() => node.Client.AskAsync(request));

    /// <summary>Starts a node on which the first run of the step "copy" has a conflict.</summary>
    private static async Task<WebNode> StartAsync()
    {
        WebNode node = null!;
        var changes = 0;
        node = await WebNode.StartAsync(waverless =>
            waverless.AddFunction(
                "test/change",
                async () =>
                    await node
                        .Services.GetRequiredKeyedService<IKvStore>("app")
                        .OutsideTransaction()
                        .SetAsync("a", Encoding.ASCII.GetBytes($"{++changes}")),
                f => f.Rpc()
            )
        );
        await node.Client.DeployAsync(Manifest, "imports");
        return node;
    }
}
