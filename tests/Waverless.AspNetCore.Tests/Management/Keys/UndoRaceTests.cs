using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Kv;

namespace Waverless.AspNetCore.Management.Keys;

/// <summary>
/// If several callers undo the same change, one succeeds and the others get an error.
/// </summary>
public sealed class UndoRaceTests
{
    private const string Api = "/_waverless/api/v1/kv/app/";
    private const int Callers = 8;

    [FullRunFact]
    public async Task Concurrent_undos_of_a_change_apply_exactly_once()
    {
        await using var node = await WebNode.StartAsync(w => w.AddFunction("app/none", () => { }));
        var store = node.Services.GetRequiredKeyedService<IKvStore>("app");
        await store.SetTextAsync("key", "first");
        var expected = "second";
        await store.SetTextAsync("key", expected);

        // Each round undoes the change of the previous round.
        for (var round = 0; round < 20; round++)
        {
            expected = expected == "first" ? "second" : "first";
            await UndoAtOnceAsync(node);
            Assert.Equal(expected, await store.GetTextAsync("key"));
        }

        // A deletion can also be undone only once.
        await store.DeleteAsync("key");
        await UndoAtOnceAsync(node);
        Assert.Equal(expected, await store.GetTextAsync("key"));
        Assert.Equal(2 + 20 + 2, (await ChangesAsync(node)).Count);
    }

    [Fact]
    public async Task An_undo_never_overwrites_a_concurrent_write()
    {
        await using var node = await WebNode.StartAsync(w => w.AddFunction("app/none", () => { }));
        var store = node.Services.GetRequiredKeyedService<IKvStore>("app");
        await store.SetTextAsync("key", "first");
        for (var round = 0; round < 50; round++)
        {
            await store.SetTextAsync("key", $"bad {round}");
            var revision = (await ChangesAsync(node))[0].GetProperty("revision").GetUInt64();
            var undoing = UndoAsync(node, revision);
            var written = await store.SetTextAsync("key", $"good {round}");
            using var response = await undoing;

            // Undoing a change never removes a later write, whatever the order of the two requests.
            Assert.True(written.IsCommitted);
            Assert.Equal($"good {round}", await store.GetTextAsync("key"));
            if (!response.IsSuccessStatusCode)
            {
                await response.ProblemAsync(409, "condition_failed");
            }
        }
    }

    [Fact]
    public async Task Undoing_a_deletion_succeeds_only_if_no_other_change_followed()
    {
        await using var node = await WebNode.StartAsync(w => w.AddFunction("app/none", () => { }));
        var store = node.Services.GetRequiredKeyedService<IKvStore>("app");
        for (var round = 0; round < 100; round++)
        {
            await store.SetTextAsync("key", $"{round}");
            var deleted = (await store.DeleteAsync("key")).Revision.Number;
            var undoing = UndoAsync(node, deleted);
            await store.SetTextAsync("key", "other");
            await store.DeleteAsync("key");
            using var response = await undoing;
            if (!response.IsSuccessStatusCode)
            {
                await response.ProblemAsync(409, "condition_failed");
                continue;
            }

            var undone = (await response.JsonAsync()).GetProperty("revision").GetUInt64();
            var revisions = (await ChangesAsync(node)).ConvertAll(change =>
                change.GetProperty("revision").GetUInt64()
            );
            Assert.Equal(deleted, revisions[revisions.IndexOf(undone) + 1]);
        }
    }

    private static async Task UndoAtOnceAsync(WebNode node)
    {
        var last = (await ChangesAsync(node))[0].GetProperty("revision").GetUInt64();
        var responses = await Task.WhenAll(
            Enumerable.Range(0, Callers).Select(_ => UndoAsync(node, last))
        );
        var done = Assert.Single(responses, response => response.IsSuccessStatusCode);
        Assert.True((await done.JsonAsync()).GetProperty("revision").GetUInt64() > last);
        foreach (var refused in responses.Where(response => response != done))
        {
            var problem = await refused.ProblemAsync(409, "condition_failed");
            Assert.Contains($"Revision {last}", problem.Detail(), StringComparison.Ordinal);
        }

        Array.ForEach(responses, response => response.Dispose());
    }

    private static Task<HttpResponseMessage> UndoAsync(WebNode node, ulong revision) =>
        node.Client.PostAsync($"{Api}undo?key=key&revision={revision}", null);

    private static async Task<List<JsonElement>> ChangesAsync(WebNode node)
    {
        using var response = await node.Client.GetAsync(Api + "history?key=key");
        return [.. (await response.JsonAsync()).GetProperty("changes").EnumerateArray()];
    }
}
