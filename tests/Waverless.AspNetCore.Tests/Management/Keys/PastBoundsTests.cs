using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Kv;

namespace Waverless.AspNetCore.Management.Keys;

/// <summary>
/// Requests for values that the change log no longer contains fail with a clear error.
/// </summary>
public sealed class PastBoundsTests
{
    private const string Api = "/_waverless/api/v1/kv/app/";

    [DeepRunFact]
    public async Task A_read_older_than_the_change_log_succeeds_only_for_unchanged_keys()
    {
        await using var node = await StartAsync();
        var store = Store(node);
        await store.SetTextAsync("same", "always");
        var then = (await store.SetTextAsync("other", "first")).Revision.Number;
        while (await OldestAsync(node) <= then)
        {
            for (var i = 0; i < 8_192; i++)
            {
                await store.SetTextAsync("other", "x");
            }
        }

        Assert.Equal(
            "always",
            await node.Client.GetStringAsync($"{Api}value?key=same&asOf={then}")
        );
        foreach (var moment in (string[])[$"{then}", "1999-12-31"])
        {
            using var gone = await node.Client.GetAsync($"{Api}value?key=other&asOf={moment}");
            await gone.ProblemAsync(410, "past_not_kept");
        }

        using var undo = await node.Client.PostAsync($"{Api}undo?key=other&revision={then}", null);
        await undo.ProblemAsync(409, "condition_failed");
    }

    [Fact]
    public async Task A_future_revision_returns_400_and_a_future_time_returns_the_current_value()
    {
        await using var node = await StartAsync();
        var last = (await Store(node).SetTextAsync("key", "x")).Revision.Number;
        Assert.Equal("x", await node.Client.GetStringAsync($"{Api}value?key=key&asOf={last}"));
        Assert.Equal("x", await node.Client.GetStringAsync($"{Api}value?key=key&asOf=2999-01-01"));
        using var never = await node.Client.GetAsync($"{Api}value?key=key&asOf={last + 1}");
        var problem = await never.ProblemAsync(400, "bad_request");
        Assert.Contains($"is {last}.", problem.Detail(), StringComparison.Ordinal);
        using var undo = await node.Client.PostAsync(
            $"{Api}undo?key=key&revision={last + 9}",
            null
        );
        await undo.ProblemAsync(400, "bad_request");
    }

    [Fact]
    public async Task Undo_returns_410_if_the_previous_value_was_too_long_to_keep()
    {
        await using var node = await StartAsync();
        var store = Store(node);
        await store.SetTextAsync("key", new string('x', 5_000));
        var last = (await store.SetTextAsync("key", "short")).Revision.Number;
        using var undo = await node.Client.PostAsync($"{Api}undo?key=key&revision={last}", null);
        await undo.ProblemAsync(410, "past_not_kept");
        Assert.Equal("short", await store.GetTextAsync("key"));
    }

    [Fact]
    public async Task A_blob_is_readable_at_its_revision_until_replaced()
    {
        await using var node = await StartAsync();
        var store = Store(node);
        var bytes = new byte[3 << 20];
        new Random(TestSeed.Value).NextBytes(bytes);
        using (var value = new ByteArrayContent(bytes))
        using (var set = await node.Client.PutAsync(Api + "value?key=key", value))
        {
            Assert.True(set.IsSuccessStatusCode);
        }

        using var history = await node.Client.GetAsync(Api + "history?key=key");
        var change = (await history.JsonAsync()).GetProperty("changes")[0];
        Assert.Equal(bytes.Length, change.GetProperty("bytes").GetInt32());
        var then = $"{Api}value?key=key&asOf={change.GetProperty("revision")}";
        Assert.Equal(bytes, await node.Client.GetByteArrayAsync(then));
        await store.SetTextAsync("key", "short");
        using var gone = await node.Client.GetAsync(then);
        await gone.ProblemAsync(410, "past_not_kept");
    }

    /// <summary>Returns the oldest revision in the change log.</summary>
    private static async Task<ulong> OldestAsync(WebNode node)
    {
        using var history = await node.Client.GetAsync($"{Api}history?key=same");
        return (await history.JsonAsync()).GetProperty("oldest").GetUInt64();
    }

    private static IKvStore Store(WebNode node) =>
        node.Services.GetRequiredKeyedService<IKvStore>("app");

    private static Task<WebNode> StartAsync() =>
        WebNode.StartAsync(w => w.AddFunction("app/none", () => { }));
}
