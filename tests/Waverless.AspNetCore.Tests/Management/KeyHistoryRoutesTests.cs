using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.AspNetCore.Management;

/// <summary>Routes that return and restore earlier values of keys.</summary>
public sealed class KeyHistoryRoutesTests
{
    private const string Api = "/_waverless/api/v1/kv/app/";

    private static async Task<(WebNode Node, IKvStore Store)> StartAsync()
    {
        var node = await WebNode.StartAsync(w =>
            w.AddFunction("app/react", () => { }, f => f.OnSet("key_{}"))
        );
        var store = node.Services.GetRequiredKeyedService<IKvStore>("app");
        await store.SetTextAsync("key_1", "first");
        await store.SetTextAsync("other", "x");
        await store.SetTextAsync("key_1", "second");
        return (node, store);
    }

    [Fact]
    public async Task Key_changes_are_listed_with_their_triggered_functions()
    {
        var (node, store) = await StartAsync();
        await using var _ = node;
        await store.DeleteAsync("key_1");
        var changes = new List<System.Text.Json.JsonElement>();

        // The triggered function runs after the commit, so its entry may be missing at first.
        do
        {
            using var response = await node.Client.GetAsync(Api + "history?key=key_1");
            changes = [.. (await response.JsonAsync()).GetProperty("changes").EnumerateArray()];
        } while (changes.Count(change => change.GetProperty("setOff").GetArrayLength() == 1) < 2);

        Assert.Equal(
            ["delete", "set", "set"],
            changes.Select(change => change.GetProperty("op").GetString())
        );
        Assert.Equal("app/react", changes[1].GetProperty("setOff")[0].GetString());
        var first = changes[2].GetProperty("revision").GetInt64();
        Assert.Equal(
            "first",
            await node.Client.GetStringAsync($"{Api}value?key=key_1&asOf={first}")
        );
        using var page = await node.Client.GetAsync(Api + "history?key=key_1&limit=2");
        var next = (await page.JsonAsync()).GetProperty("next").GetString();
        using var rest = await node.Client.GetAsync($"{Api}history?key=key_1&after={next}");
        Assert.Equal(1, (await rest.JsonAsync()).GetProperty("changes").GetArrayLength());
        using var absent = await node.Client.GetAsync($"{Api}value?key=key_1&asOf=2999-01-01");
        await absent.ProblemAsync(404, "unknown_key");
    }

    [Fact]
    public async Task Only_the_latest_change_of_a_key_can_be_undone()
    {
        var (node, store) = await StartAsync();
        await using var _ = node;
        using var history = await node.Client.GetAsync(Api + "history?key=key_1");
        var changes = (await history.JsonAsync()).GetProperty("changes");
        var (second, first) = (
            changes[0].GetProperty("revision").GetInt64(),
            changes[1].GetProperty("revision").GetInt64()
        );

        using var late = await node.Client.PostAsync($"{Api}undo?key=key_1&revision={first}", null);
        using var done = await node.Client.PostAsync(
            $"{Api}undo?key=key_1&revision={second}",
            null
        );

        await late.ProblemAsync(409, "condition_failed");
        var undone = (await done.JsonAsync()).GetProperty("revision").GetInt64();
        Assert.Equal("first", await store.GetTextAsync("key_1"));
        using var again = await node.Client.PostAsync(
            $"{Api}undo?key=key_1&revision={undone}",
            null
        );
        Assert.True(again.IsSuccessStatusCode);
        Assert.Equal("second", await store.GetTextAsync("key_1"));
    }

    [Fact]
    public async Task Undoing_the_first_write_deletes_the_key_and_undoing_again_restores_the_value()
    {
        var (node, store) = await StartAsync();
        await using var _ = node;
        using var history = await node.Client.GetAsync(Api + "history?key=other");
        var change = (await history.JsonAsync()).GetProperty("changes")[0];
        var revision = change.GetProperty("revision").GetInt64();

        using var gone = await node.Client.PostAsync(
            $"{Api}undo?key=other&revision={revision}",
            null
        );
        Assert.Null(await store.GetTextAsync("other"));
        revision = (await gone.JsonAsync()).GetProperty("revision").GetInt64();
        using var back = await node.Client.PostAsync(
            $"{Api}undo?key=other&revision={revision}",
            null
        );
        Assert.Equal("x", await store.GetTextAsync("other"));
    }

    [Fact]
    public async Task A_key_change_names_the_writing_invocation()
    {
        await using var node = await WebNode.StartAsync(w =>
            w.AddFunction(
                "app/write",
                async (FunctionContext context) =>
                    await context.SetTextAsync("note_1", await context.ReadTextAsync()),
                f => f.Post().Writes("note_{}")
            )
        );
        using var body = new StringContent("hello");
        using var written = await node.Client.PostAsync("/app/write", body);

        using var history = await node.Client.GetAsync(Api + "history?key=note_1");
        var by = (await history.JsonAsync()).GetProperty("changes")[0].GetProperty("by");
        var id = by.GetProperty("invocation").GetString();
        using var invocation = await node.Client.GetAsync("/_waverless/api/v1/invocations/" + id);

        Assert.Equal("app/write", by.GetProperty("function").GetString());
        var input = (await invocation.JsonAsync()).GetProperty("input");
        Assert.Equal("hello", input.GetProperty("text").GetString());
    }
}
