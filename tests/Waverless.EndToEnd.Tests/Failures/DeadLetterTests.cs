using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Waverless.EndToEnd.Hosts;
using Waverless.Runtime;

namespace Waverless.EndToEnd.Failures;

/// <summary>Dead letters are listed, replayed and dropped over HTTP.</summary>
public sealed class DeadLetterTests
{
    private const string Path = "/_waverless/api/v1/dead-letters";

    private volatile bool _healthy;
    private int _ran;

    private Task<LiveNode> StartAsync() =>
        LiveNode.StartAsync(waverless =>
        {
            waverless.AddFunction(
                "shop/order",
                async (FunctionContext context) =>
                {
                    var id = context.Payload.Bytes.Length;
                    await context.SetAsync($"order_{id}", "x"u8.ToArray());
                    return "ok";
                },
                f => f.Post().Writes("order_{}")
            );
            waverless.AddFunction(
                "shop/mail",
                (FunctionContext context) =>
                {
                    if (!_healthy)
                    {
                        throw new InvalidOperationException($"no mail for {context.Key}");
                    }

                    Interlocked.Increment(ref _ran);
                },
                f => f.OnNew("order_{}").Retry(attempts: 2, first: TimeSpan.FromMilliseconds(1))
            );
        });

    private static async Task<JsonElement> JsonAsync(HttpResponseMessage response, int status = 200)
    {
        var text = await response.Content.ReadAsStringAsync();
        Assert.True((int)response.StatusCode == status, $"{response.StatusCode}: {text}");
        return JsonDocument.Parse(text).RootElement;
    }

    private static async Task<JsonElement> ListAsync(LiveNode node, string query, int count) =>
        await Eventually.ReadAsync(
            async () =>
            {
                using var response = await node.Client.GetAsync(Path + query);
                return await JsonAsync(response);
            },
            list => list.GetProperty("deadLetters").GetArrayLength() == count
        );

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter, LogId.FunctionThrew)]
    public async Task Dead_letters_can_be_listed_inspected_replayed_and_dropped()
    {
        await using var node = await StartAsync();
        foreach (var payload in new[] { "1", "22", "333", "4444" })
        {
            await node.TextAsync("shop/order", payload);
        }

        var list = await ListAsync(node, "?app=shop&function=mail&error=failed", 4);
        var letters = list.GetProperty("deadLetters").EnumerateArray().ToList();
        Assert.Equal("order_1", letters[0].GetProperty("key").GetString());
        Assert.Equal("shop/mail", letters[0].GetProperty("function").GetString());
        Assert.False(letters[0].GetProperty("parked").GetBoolean());

        var id = letters[0].GetProperty("id").GetString();
        var one = await JsonAsync(await node.Client.GetAsync($"{Path}/{id}"));
        var errors = one.GetProperty("errors").EnumerateArray().ToList();
        Assert.Equal(2, errors.Count);
        Assert.Contains("no mail for order_1", errors[0].GetProperty("reason").GetString()!);

        _healthy = true;
        var replayed = await node.Client.PostAsync($"{Path}/{id}/replay", null);
        Assert.Equal(1, (await JsonAsync(replayed)).GetProperty("replayed").GetInt32());
        await ListAsync(node, "?app=shop", 3);
        var dropped = await node.Client.DeleteAsync(
            $"{Path}/{letters[1].GetProperty("id").GetString()}"
        );
        Assert.Equal(1, (await JsonAsync(dropped)).GetProperty("dropped").GetInt32());
        var rest = await node.Client.PostAsync($"{Path}/replay?app=shop&key=order_", null);
        Assert.Equal(2, (await JsonAsync(rest)).GetProperty("replayed").GetInt32());
        await ListAsync(node, "", 0);
        Assert.True(SpinWait.SpinUntil(() => Volatile.Read(ref _ran) == 3, 60_000));
        await (await node.Client.GetAsync($"{Path}/{id}")).AssertProblemAsync(
            404,
            "not_found",
            id!
        );
        await (await node.Client.PostAsync($"{Path}/{id}/replay", null)).AssertProblemAsync(
            404,
            "not_found"
        );
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter, LogId.FunctionThrew)]
    public async Task Dead_letters_are_listed_in_pages()
    {
        await using var node = await StartAsync();
        foreach (var payload in new[] { "1", "22", "333" })
        {
            await node.TextAsync("shop/order", payload);
        }

        await ListAsync(node, "", 3);
        var first = await ListAsync(node, "?limit=2", 2);
        var next = first.GetProperty("next").GetString();
        var second = await ListAsync(node, $"?limit=2&after={next}", 1);
        Assert.False(second.TryGetProperty("next", out _));
    }

    [FullRunTheory]
    [InlineData("GET", "?color=red", "color")]
    [InlineData("GET", "?limit=0", "limit")]
    [InlineData("GET", "?limit=1001", "limit")]
    [InlineData("GET", "?error=sad", "error")]
    [InlineData("GET", "?after=x", "after")]
    [InlineData("GET", "?olderThan=-1", "olderThan")]
    [InlineData("GET", "?app=a&app=b", "app")]
    [InlineData("POST", "/replay", "filter")]
    [InlineData("POST", "/drop", "filter")]
    [InlineData("POST", "/drop?parked=maybe", "parked")]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter, LogId.FunctionThrew)]
    public async Task An_invalid_request_returns_400_and_keeps_the_dead_letters(
        string method,
        string rest,
        string named
    )
    {
        await using var node = await StartAsync();
        await node.TextAsync("shop/order", "1");
        await ListAsync(node, "", 1);
        using var request = new HttpRequestMessage(new HttpMethod(method), Path + rest);
        using var response = await node.Client.SendAsync(request);
        await response.AssertProblemAsync(400, "bad_request", named);
        await ListAsync(node, "", 1);
    }

    [Fact]
    [ExpectsLog(LogId.ManagementRefused)]
    public async Task Dead_letter_routes_reject_cross_site_requests()
    {
        await using var node = await StartAsync();
        foreach (var (method, path) in new[] { ("GET", ""), ("POST", "/drop?app=shop") })
        {
            using var request = new HttpRequestMessage(new HttpMethod(method), Path + path);
            request.Headers.Add("Sec-Fetch-Site", "cross-site");
            using var response = await node.Client.SendAsync(request);
            Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
        }
    }
}
