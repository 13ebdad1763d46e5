using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.AspNetCore.Hosts;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Timers;
using Waverless.Workflows;

namespace Waverless.AspNetCore.Management;

/// <summary>The list of timers and delayed messages, and the route that fires a timer.</summary>
public sealed class TimerListTests
{
    private const string Api = "/_waverless/api/v1/";

    [Fact]
    public async Task Pages_contain_all_timers_and_messages_in_the_order_of_their_times()
    {
        const int Each = 1_100;
        await using var node = await StartAsync();
        var store = node.Services.GetRequiredKeyedService<IKvStore>("app");
        var first = DateTimeOffset.UtcNow.AddDays(2);
        foreach (var part in Enumerable.Range(0, Each).Chunk(100))
        {
            var batch = new KvBatch();
            foreach (var i in part)
            {
                // The last name is due first.
                var when = FunctionTimer.Once(first.AddMinutes(Each - i));
                batch.SetTimer(new NamedTimer($"t{i:D4}", "later", when));
            }

            Assert.True((await store.CommitAsync(batch)).IsCommitted);
            await Task.WhenAll(
                part.Select(async _ =>
                    await store.EnqueueTextAsync(
                        "later",
                        "x",
                        new() { Delay = TimeSpan.FromDays(9) }
                    )
                )
            );
        }

        var names = new List<string?>();
        for (var after = ""; after is not null; )
        {
            var page = await GetAsync(node, $"timers?function=later&limit=500&after={after}");
            names.AddRange(Timers(page).Select(timer => timer.GetProperty("name").GetString()));
            after = page.TryGetProperty("next", out var next)
                ? Uri.EscapeDataString(next.GetString()!)
                : null;
        }

        Assert.Equal(2 * Each, names.Distinct().Count());
        Assert.Equal(Enumerable.Range(0, Each).Reverse().Select(i => $"t{i:D4}"), names[..Each]);
        var found = Assert.Single(Timers(await GetAsync(node, "timers?text=T1099")));
        Assert.Equal("t1099", found.GetProperty("name").GetString());
    }

    [Fact]
    public async Task Waits_of_workflows_are_listed_only_on_request()
    {
        await using var node = await StartAsync();
        var workflows = node.Services.GetRequiredService<IWorkflows>();
        var id = await workflows.StartAsync("app/nap", "x");
        await Eventually.HoldsAsync(async () =>
            await workflows.FindAsync("app/nap", id) is { Steps: > 0 }
        );

        var wait = Assert.Single(Timers(await GetAsync(node, "timers?kind=workflow")));
        var all = Timers(await GetAsync(node, "timers"))
            .Select(one => $"{one.GetProperty("function")} {one.GetProperty("kind")}");
        using var odd = await node.Client.GetAsync(Api + "timers?kind=cron");

        Assert.Equal("app/nap", wait.GetProperty("function").GetString());
        Assert.Equal(["app/daily manifest"], all);
        Assert.Equal(HttpStatusCode.BadRequest, odd.StatusCode);
    }

    [Theory]
    [InlineData("daily", "")]
    [InlineData("later", "name=a%2Fb")]
    public async Task A_timer_that_is_run_now_keeps_its_schedule_and_shows_its_result(
        string function,
        string query
    )
    {
        await using var node = await StartAsync();
        var timer = new NamedTimer("a/b", "later", FunctionTimer.Every(TimeSpan.FromDays(300)));
        await node.Services.GetRequiredKeyedService<ITimers>("app").SetAsync(timer.WithText("tea"));
        var list = $"timers?function={function}";
        var before = Assert.Single(Timers(await GetAsync(node, list)));

        using var run = await node.Client.PostAsync(
            $"{Api}timers/app/{function}/run?{query}",
            null
        );

        Assert.Equal(HttpStatusCode.OK, run.StatusCode);
        Assert.False(before.TryGetProperty("last", out var last));
        var after = await Eventually.ReadAsync(
            async () => Assert.Single(Timers(await GetAsync(node, list))),
            timer => timer.TryGetProperty("last", out last)
        );

        var ran = await GetAsync(node, $"invocations/{last.GetProperty("invocation")}");
        Assert.Equal("completed", last.GetProperty("outcome").GetString());
        Assert.Equal("tea", ran.GetProperty("output").GetProperty("text").GetString());
        Assert.Equal(before.GetProperty("next").GetString(), after.GetProperty("next").GetString());
    }

    [Fact]
    public async Task A_timer_shows_the_occurrences_that_it_has_missed()
    {
        await using var node = await StartAsync();
        var start = DateTimeOffset.UtcNow.AddSeconds(-3);
        var when = FunctionTimer.Every(TimeSpan.FromSeconds(1)) with
        {
            StartsAt = start,
            EndsAt = start.AddSeconds(2),
        };

        await node
            .Services.GetRequiredKeyedService<ITimers>("app")
            .SetAsync(new("t", "later", when));

        var timer = Assert.Single(Timers(await GetAsync(node, "timers?kind=code")));
        Assert.Equal(2, timer.GetProperty("missed").GetInt32());
    }

    [Theory]
    [InlineData(HistoryMode.Full)]
    [InlineData(HistoryMode.Metadata)]
    public async Task Timers_with_one_name_show_the_last_invocations_of_their_keys(HistoryMode mode)
    {
        await using var node = await WebNode.StartAsync(w =>
            w.AddFunction(
                "app/tick",
                (string? shop) => 1,
                f => f.OnMessage().PartitionBy("shop").History(mode)
            )
        );
        var timers = node.Services.GetRequiredKeyedService<ITimers>("app");
        foreach (var key in new[] { "acme", "a_b/c" })
        {
            await timers
                .ForKey(key)
                .SetAsync(new("t", "tick", FunctionTimer.Every(FunctionTimer.IntervalMin)));
        }

        var listed = await Eventually.ReadAsync(
            async () => Timers(await GetAsync(node, "timers")),
            all => all.All(one => one.TryGetProperty("last", out _))
        );

        Assert.Equal(2, listed.DistinctBy(one => $"{one.GetProperty("last")}").Count());
    }

    [Theory]
    [InlineData("none/daily/run", HttpStatusCode.NotFound)]
    [InlineData("app/later/run", HttpStatusCode.NotFound)]
    [InlineData("app/daily/run?name=other", HttpStatusCode.NotFound)]
    [InlineData("app/daily/run?partition=1", HttpStatusCode.BadRequest)]
    public async Task Running_a_timer_that_does_not_exist_is_rejected(
        string path,
        HttpStatusCode status
    )
    {
        await using var node = await StartAsync();
        using var run = await node.Client.PostAsync($"{Api}timers/{path}", null);
        Assert.Equal(status, run.StatusCode);
    }

    [Fact]
    public async Task The_oldest_timer_run_is_evicted_when_the_capacity_is_exceeded()
    {
        await using var host = await StartAsync();
        var node = host.Services.GetRequiredService<Node>();
        var (firings, home) = (new LastFirings(capacity: 1), new PartitionId("app", 0));
        foreach (var name in (string[])["first", "second"])
        {
            var timer = new NamedTimer(name, "later", FunctionTimer.Every(TimeSpan.FromDays(300)));
            await node.Timers("app").SetAsync(timer);
            await node.Timers("app").FireAsync("later", name, 0, default);
            await Eventually.HoldsAsync(async () =>
            {
                await firings.UpdateAsync(node.History!);
                return firings.Find(home, "later", name) is not null;
            });
        }

        Assert.Null(firings.Find(home, "later", "first"));
    }

    private static Task<WebNode> StartAsync() =>
        WebNode.StartAsync(node =>
            node.AddFunction("app/later", (string text) => text, f => f.OnMessage())
                .AddFunction(
                    "app/daily",
                    () => "tea",
                    f => f.Timer(FunctionTimer.Every(TimeSpan.FromDays(300)))
                )
                .AddWorkflow(
                    "app/nap",
                    (WorkflowContext flow, string _) => flow.Sleep(TimeSpan.FromDays(1))
                )
        );

    private static JsonElement.ArrayEnumerator Timers(JsonElement page) =>
        page.GetProperty("timers").EnumerateArray();

    private static async Task<JsonElement> GetAsync(WebNode node, string path)
    {
        using var response = await node.Client.GetAsync(Api + path);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        return await response.JsonAsync();
    }
}
