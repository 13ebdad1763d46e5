using System.Globalization;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Runtime;

namespace Waverless.AspNetCore.Management;

/// <summary>Routes that return past invocations with their causes.</summary>
public sealed class HistoryRoutesTests
{
    private const string Api = "/_waverless/api/v1/";

    private static Task<WebNode> StartAsync() =>
        WebNode.StartAsync(w =>
            w.AddFunction(
                    "shop/buy",
                    async (FunctionContext context) =>
                    {
                        var what = await context.ReadTextAsync();
                        context.Log(
                            Microsoft.Extensions.Logging.LogLevel.Information,
                            $"buying {what}"
                        );
                        await context.SetTextAsync($"order_{what}", "1");
                        return $"bought {what}";
                    },
                    f => f.Post().Writes("order_{}")
                )
                .AddFunction(
                    "shop/pack",
                    (FunctionContext context) =>
                        context.Key.ToString() == "order_lamp"
                            ? throw new InvalidOperationException("no box is large enough")
                            : Task.CompletedTask,
                    f => f.OnSet("order_{}").Retry(attempts: 1)
                )
        );

    private static async Task<JsonElement> ReadAsync(WebNode node, string path)
    {
        using var response = await node.Client.GetAsync(Api + path);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        return await response.JsonAsync();
    }

    private static async Task<List<JsonElement>> ListAsync(WebNode node, string query) =>
        [
            .. (await ReadAsync(node, "invocations" + query))
                .GetProperty("invocations")
                .EnumerateArray(),
        ];

    private static async Task BuyAsync(WebNode node, string what)
    {
        using var body = new StringContent(what);
        using var response = await node.Client.PostAsync("/shop/buy?wait=cascade", body);
        Assert.True(response.IsSuccessStatusCode);
    }

    private static string Text(JsonElement item, string name) =>
        item.GetProperty(name).GetString()!;

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter, LogId.FunctionThrew)]
    public async Task A_failed_invocation_is_listed_with_its_cause_and_trace()
    {
        await using var node = await StartAsync();
        await BuyAsync(node, "tea");
        await BuyAsync(node, "lamp");

        var failure = Assert.Single(await ListAsync(node, "?outcome=failed"));
        var all = await ListAsync(node, "");
        var trace = await ReadAsync(node, "traces/" + Text(failure, "trace"));

        Assert.Equal("shop/pack", Text(failure, "function"));
        Assert.Equal("Failed", Text(failure, "outcome"));
        Assert.Contains("no box is large enough", Text(failure, "error"), StringComparison.Ordinal);
        Assert.Equal("set", Text(failure, "trigger"));
        Assert.Equal("order_lamp", Text(failure.GetProperty("cause"), "key"));
        Assert.Equal(4, all.Count);
        var spans = trace.GetProperty("spans").EnumerateArray().ToList();
        Assert.Equal(["shop/buy", "shop/pack"], spans.Select(span => Text(span, "function")));
        Assert.Equal(Text(spans[0], "id"), Text(spans[1], "parentId"));
    }

    [Fact]
    public async Task Invocation_details_include_input_output_and_log()
    {
        await using var node = await StartAsync();
        await BuyAsync(node, "tea");
        var listed = Assert.Single(await ListAsync(node, "?function=shop/buy"));

        var entry = await ReadAsync(node, "invocations/" + Text(listed, "id"));

        Assert.Equal("tea", Text(entry.GetProperty("input"), "text"));
        Assert.Equal("bought tea", Text(entry.GetProperty("output"), "text"));
        Assert.Equal(
            "buying tea",
            Text(Assert.Single([.. entry.GetProperty("logs").EnumerateArray()]), "text")
        );
        Assert.Equal("POST", Text(entry.GetProperty("cause"), "method"));
        Assert.Equal("/shop/buy", Text(entry.GetProperty("cause"), "path"));
        Assert.False(entry.GetProperty("redacted").GetBoolean());
    }

    [FullRunTheory]
    [InlineData("?app=shop", 4)]
    [InlineData("?app=other", 0)]
    [InlineData("?function=pack", 2)]
    [InlineData("?outcome=completed", 3)]
    [InlineData("?outcome=timedout", 0)]
    [InlineData("?trigger=http", 2)]
    [InlineData("?key=order_l", 1)]
    [InlineData("?text=LARGE%20ENOUGH", 1)]
    [InlineData("?text=tea", 2)]
    [InlineData("?minMs=3600000", 0)]
    [InlineData("?since=2999-01-01", 0)]
    [InlineData("?until=1999-01-01", 0)]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter, LogId.FunctionThrew)]
    public async Task Filters_return_only_matching_invocations(string query, int count)
    {
        await using var node = await StartAsync();
        await BuyAsync(node, "tea");
        await BuyAsync(node, "lamp");

        Assert.Equal(count, (await ListAsync(node, query)).Count);
    }

    [Fact]
    public async Task Paging_returns_every_invocation_once_in_order()
    {
        await using var node = await StartAsync();
        for (var i = 0; i < 4; i++)
        {
            await BuyAsync(node, i.ToString(CultureInfo.InvariantCulture));
        }

        var all = (await ListAsync(node, "")).ConvertAll(item => Text(item, "id"));
        var paged = new List<string>();
        string? next = "";
        while (next is not null)
        {
            var page = await ReadAsync(node, $"invocations?limit=3&after={next}");
            paged.AddRange(
                page.GetProperty("invocations").EnumerateArray().Select(item => Text(item, "id"))
            );
            next = page.TryGetProperty("next", out var more) ? more.GetString() : null;
        }

        Assert.Equal(8, all.Count);
        Assert.Equal(all, paged);
    }

    [Fact]
    public async Task An_invalid_argument_returns_400_and_an_unknown_id_returns_404()
    {
        await using var node = await StartAsync();
        var client = node.Client;

        await (await client.GetAsync(Api + "invocations?outcome=odd")).ProblemAsync(
            400,
            "bad_request"
        );
        await (await client.GetAsync(Api + "invocations/1-2-3")).ProblemAsync(404, "not_found");
        await (await client.GetAsync(Api + "traces/odd")).ProblemAsync(400, "bad_request");
    }
}
