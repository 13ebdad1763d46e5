using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.AspNetCore.Hosts;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.AspNetCore.Management;

/// <summary>Routes that repeat past invocations, also as a dry run.</summary>
public sealed class ReplayRoutesTests
{
    private const string Api = "/_waverless/api/v1/invocations";

    private int _ran;
    private bool _isMended;

    private Task<WebNode> StartAsync() =>
        WebNode.StartAsync(w =>
            w.AddFunction("shop/buy", BuyAsync, f => f.Post().Writes("order_{}").Sends("shop/told"))
                .AddFunction("shop/told", () => _ran++, f => f.OnMessage())
                .AddFunction(
                    "shop/pack",
                    (Action<FunctionContext>)Pack,
                    f => f.OnSet("order_{}").Retry(attempts: 1)
                )
                .AddFunction("shop/direct", () => "x", f => f.Post().Commit(CommitMode.Immediate))
                .AddFunction(
                    "shop/asks",
                    async (FunctionContext context) =>
                        (await context.CallAsync(FunctionAddress.Parse("shop/asked"))).Text,
                    f => f.Post()
                )
                .AddFunction("shop/asked", () => $"{_ran++}", f => f.Rpc())
                .AddFunction(
                    "shop/secret",
                    (byte[] word) => word,
                    f => f.Post().History(HistoryMode.Metadata)
                )
                .AddFunction(
                    "shop/count",
                    (int id, string[] items) => $"{id} {items.Length}",
                    f => f.Post().OnMessage()
                )
                .AddFunction(
                    "shop/line",
                    (int id, string[] items) => $"{id} {items.Length}",
                    f => f.Post("lines/{id}")
                )
                .AddFunction(
                    "shop/page",
                    (int from = 1, int to = 2) => $"{from} {to}",
                    f => f.Post().History(HistoryMode.Metadata)
                )
        );

    private static async Task<string> BuyAsync(FunctionContext context)
    {
        var what = await context.ReadTextAsync();
        if (what == "nothing")
        {
            throw new InvalidOperationException("buy something");
        }

        await context.SetTextAsync($"order_{what}", what);
        await context.EnqueueTextAsync("shop/told", what);
        return $"bought {what}";
    }

    private void Pack(FunctionContext context)
    {
        if (!_isMended)
        {
            throw new InvalidOperationException($"no box for {context.Key}");
        }

        _ran++;
    }

    private static async Task CallAsync(WebNode node, string function, string input)
    {
        using var body = new StringContent(input, null, "application/json");
        using var response = await node.Client.PostAsync($"/{function}?wait=cascade", body);
    }

    private static async Task<JsonElement> ReadAsync(WebNode node, string query)
    {
        using var response = await node.Client.GetAsync(Api + query);
        return await response.JsonAsync();
    }

    private static async Task<int> CountAsync(WebNode node, string function) =>
        (await ReadAsync(node, $"?function={function}"))
            .GetProperty("invocations")
            .GetArrayLength();

    private static async Task<string> IdOfAsync(WebNode node, string function) =>
        (await ReadAsync(node, $"?function={function}"))
            .GetProperty("invocations")[0]
            .GetProperty("id")
            .GetString()!;

    private static async Task<JsonElement> ReplayAsync(WebNode node, string path, string input = "")
    {
        using var body = new StringContent(input);
        using var response = await node.Client.PostAsync(Api + path, body);
        return await response.JsonAsync();
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter, LogId.FunctionThrew)]
    public async Task A_dry_run_returns_its_writes_and_messages_without_committing()
    {
        await using var node = await StartAsync();
        await CallAsync(node, "shop/buy", "tea");
        var id = await IdOfAsync(node, "shop/buy");
        var store = node.Services.GetRequiredKeyedService<IKvStore>("shop");
        await store.DeleteAsync("order_tea");
        var before = _ran;

        var dry = await ReplayAsync(node, $"/{id}/replay?dryRun=true");

        Assert.Equal("completed", dry.GetProperty("outcome").GetString());
        Assert.Equal("bought tea", dry.GetProperty("output").GetProperty("text").GetString());
        var write = Assert.Single(dry.GetProperty("writes").EnumerateArray().ToList());
        Assert.Equal("set", write.GetProperty("op").GetString());
        Assert.Equal("order_tea", write.GetProperty("key").GetString());
        Assert.Equal("tea", write.GetProperty("valueText").GetString());
        var message = Assert.Single(dry.GetProperty("messages").EnumerateArray().ToList());
        Assert.Equal("shop/told", message.GetProperty("to").GetString());
        Assert.Null(await store.GetTextAsync("order_tea"));
        Assert.Equal(before, _ran);
        var all = (await ReadAsync(node, "?function=shop/buy")).GetProperty("invocations");
        Assert.Equal(1, all.GetArrayLength());
    }

    [Fact]
    public async Task A_replay_has_the_values_of_the_route()
    {
        await using var node = await StartAsync();
        await CallAsync(node, "shop/lines/7", """["tea","cup"]""");
        var id = await IdOfAsync(node, "shop/line");

        var dry = await ReplayAsync(node, $"/{id}/replay?dryRun=true", """["tea"]""");

        Assert.Equal("7 1", dry.GetProperty("output").GetProperty("text").GetString());
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter, LogId.FunctionThrew)]
    public async Task An_invocation_can_be_replayed_with_another_input()
    {
        await using var node = await StartAsync();
        await CallAsync(node, "shop/buy", "nothing");
        var id = await IdOfAsync(node, "shop/buy");

        var again = await ReplayAsync(node, $"/{id}/replay");
        var edited = await ReplayAsync(node, $"/{id}/replay", "milk");

        Assert.Equal("Failed", again.GetProperty("outcome").GetString());
        Assert.Equal("completed", edited.GetProperty("outcome").GetString());
        var store = node.Services.GetRequiredKeyedService<IKvStore>("shop");
        Assert.Equal("milk", await store.GetTextAsync("order_milk"));
        var entry = (await ReadAsync(node, "?function=shop/buy")).GetProperty("invocations")[0];
        Assert.Equal(id, entry.GetProperty("cause").GetProperty("replayOf").GetString());
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter, LogId.FunctionThrew)]
    public async Task All_failed_invocations_of_a_function_can_be_replayed_after_a_fix()
    {
        await using var node = await StartAsync();
        await CallAsync(node, "shop/buy", "tea");
        await CallAsync(node, "shop/buy", "milk");
        (_isMended, _ran) = (true, 0);

        var all = await ReplayAsync(node, "/replay?function=shop/pack&outcome=failed");

        Assert.Equal(2, all.GetProperty("replayed").GetInt32());
        Assert.Equal(0, all.GetProperty("failed").GetInt32());
        Assert.Equal(2, _ran);
    }

    [Theory]
    [InlineData("shop/direct", "commit: immediate")]
    [InlineData("shop/asks", "calls another function")]
    public async Task A_dry_run_fails_for_a_function_that_commits_immediately_or_calls_a_function(
        string function,
        string reason
    )
    {
        await using var node = await StartAsync();
        await CallAsync(node, function, "");
        var before = _ran;

        var dry = await ReplayAsync(node, $"/{await IdOfAsync(node, function)}/replay?dryRun=true");

        Assert.NotEqual("completed", dry.GetProperty("outcome").GetString());
        Assert.Contains(reason, dry.GetProperty("error").GetString(), StringComparison.Ordinal);
        Assert.Equal(before, _ran);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_dry_run_writes_nothing_through_an_injected_store(bool leaves)
    {
        await using var node = await WebNode.StartAsync(w =>
            w.AddFunction(
                "shop/count",
                async (IKvStore store) =>
                {
                    await (leaves ? store.OutsideTransaction() : store).SetTextAsync(
                        "runs",
                        $"{++_ran}"
                    );
                },
                f => f.Post().Writes("runs")
            )
        );
        await CallAsync(node, "shop/count", "");

        var dry = await ReplayAsync(
            node,
            $"/{await IdOfAsync(node, "shop/count")}/replay?dryRun=true"
        );

        Assert.Equal((2, !leaves), (_ran, dry.GetProperty("outcome").ValueEquals("completed")));
        Assert.Equal("1", await node.Services.GetRequiredService<IKvStore>().GetTextAsync("runs"));
    }

    [Fact]
    public async Task Redacted_input_is_absent_from_the_history_and_must_be_supplied_for_a_replay()
    {
        await using var node = await StartAsync();
        await CallAsync(node, "shop/secret", "swordfish");
        var id = await IdOfAsync(node, "shop/secret");

        using var response = await node.Client.GetAsync($"{Api}/{id}");
        var text = await response.Content.ReadAsStringAsync();

        Assert.DoesNotContain("swordfish", text, StringComparison.Ordinal);
        Assert.Contains("\"redacted\":true", text, StringComparison.Ordinal);
        Assert.Contains("\"inputBytes\":9", text, StringComparison.Ordinal);
        using var replay = await node.Client.PostAsync($"{Api}/{id}/replay", null);
        await replay.ProblemAsync(409, "conflict");
        var edited = await ReplayAsync(node, $"/{id}/replay", "other");
        Assert.Equal("completed", edited.GetProperty("outcome").GetString());
    }

    [Theory]
    [InlineData("return=minimal")]
    [InlineData("respond-async")]
    public async Task A_replay_has_the_original_query(string preference)
    {
        await using var node = await StartAsync();
        using var request = new HttpRequestMessage(HttpMethod.Post, "/shop/count?id=7")
        {
            Content = new StringContent("""["tea","milk"]""", null, "application/json"),
        };
        request.Headers.Add("Prefer", preference);
        using var response = await node.Client.SendAsync(request);
        await Eventually.HoldsAsync(async () => await CountAsync(node, "shop/count") != 0);

        var id = await IdOfAsync(node, "shop/count");
        var dry = await ReplayAsync(node, $"/{id}/replay?dryRun=true");

        Assert.Equal("7 2", dry.GetProperty("output").GetProperty("text").GetString());
    }

    [Fact]
    public async Task A_replay_fails_if_the_function_reads_a_query_that_was_not_recorded()
    {
        await using var node = await StartAsync();
        using var response = await node.Client.PostAsync("/shop/page?from=3&wait=cascade", null);

        var again = await ReplayAsync(node, $"/{await IdOfAsync(node, "shop/page")}/replay");

        var reason = again.GetProperty("error").GetString();
        Assert.Contains("reads the query string", reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_bulk_replay_without_a_filter_returns_400()
    {
        await using var node = await StartAsync();
        using var response = await node.Client.PostAsync(Api + "/replay?limit=5", null);
        await response.ProblemAsync(400, "bad_request");
    }
}
