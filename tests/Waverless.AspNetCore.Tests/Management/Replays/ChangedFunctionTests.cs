using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Nodes;
using Waverless.Runtime;

namespace Waverless.AspNetCore.Management.Replays;

/// <summary>Replays of invocations whose function was changed or removed.</summary>
public sealed class ChangedFunctionTests
{
    private const string Api = "/_waverless/api/v1/invocations";
    private const string Echo = "fns: {echo: {http.post: {call: indirect}}}";

    [Fact]
    public async Task Replaying_a_removed_function_reports_NotFound_and_does_not_abort_a_bulk_replay()
    {
        await using var node = await StartAsync(Echo);
        await CallAsync(node, "echo", "hello"u8.ToArray());
        await CallAsync(node, "echo", "again"u8.ToArray());
        var id = await IdAsync(node);
        await UploadAsync(node, Zip.Manifest);

        var one = await PostAsync(node, $"/{id}/replay");
        Assert.Equal("NotFound", one.GetProperty("outcome").GetString());
        Assert.Contains("'echo'", one.GetProperty("error").GetString(), StringComparison.Ordinal);
        var all = await PostAsync(node, "/replay?function=app/echo");
        Assert.Equal(0, all.GetProperty("replayed").GetInt32());
        Assert.Equal(2, all.GetProperty("failed").GetInt32());
    }

    [Fact]
    public async Task A_replay_succeeds_after_the_trigger_of_the_function_has_changed()
    {
        await using var node = await StartAsync(Echo);
        await CallAsync(node, "echo", "hello"u8.ToArray());
        var id = await IdAsync(node);
        await UploadAsync(node, "fns: {echo: {messages: }}");
        Assert.Equal("hello", OutputOf(await PostAsync(node, $"/{id}/replay"), "text"));
    }

    [Fact]
    public async Task A_replay_uses_an_existing_partition_if_the_original_partition_was_removed()
    {
        const string Home =
            "partition: 8\nfns: {home: {http.post: {call: indirect}, partition: {header: X-Who}}}";
        await using var node = await StartAsync(Home);
        var homes = new List<string?>();
        for (var i = 0; i < 8; i++)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, "/app/home");
            request.Headers.Add("X-Who", $"{i}");
            using var response = await node.Client.SendAsync(request);
            homes.Add(await response.Content.ReadAsStringAsync());
        }

        Assert.Contains(homes, home => home != "0");
        await UploadAsync(node, "fns: {home: {http.post: {call: indirect}}}");
        await Eventually.HoldsAsync(() =>
            !node.Services.GetRequiredService<Node>().Layouts.Changes.Any()
        );
        using var list = await node.Client.GetAsync(Api + "?function=app/home");
        foreach (var entry in (await list.JsonAsync()).GetProperty("invocations").EnumerateArray())
        {
            var again = await PostAsync(node, $"/{entry.GetProperty("id").GetString()}/replay");
            Assert.Equal("0", OutputOf(again, "text"));
        }
    }

    [Fact]
    public async Task Binary_input_is_replayed_unchanged_and_truncated_input_returns_409()
    {
        await using var node = await StartAsync(Echo);
        var bytes = Enumerable.Range(0, 256).Select(number => (byte)number).ToArray();
        await CallAsync(node, "echo", bytes);
        var again = await PostAsync(node, $"/{await IdAsync(node)}/replay");
        Assert.Equal(bytes, Convert.FromBase64String(OutputOf(again, "base64")));

        await CallAsync(node, "echo", new byte[5_000]);
        var id = await IdAsync(node);
        using (var refused = await node.Client.PostAsync($"{Api}/{id}/replay", null))
        {
            var problem = await refused.ProblemAsync(409, "conflict");
            Assert.Contains("4096 of 5000", problem.Detail(), StringComparison.Ordinal);
        }

        using var whole = new ByteArrayContent(bytes);
        using var response = await node.Client.PostAsync($"{Api}/{id}/replay", whole);
        Assert.Equal(
            bytes,
            Convert.FromBase64String(OutputOf(await response.JsonAsync(), "base64"))
        );
    }

    private static async Task<WebNode> StartAsync(string manifest)
    {
        var node = await WebNode.StartAsync(
            _ => { },
            build: host => host.Services.AddSingleton<IFunctionRuntime, FakeJarRuntime>()
        );
        await UploadAsync(node, manifest);
        return node;
    }

    private static async Task UploadAsync(WebNode node, string manifest)
    {
        using var form = Zip.Form(("app", Zip.App("x", manifest)));
        using var upload = await node.Client.PostAsync("/appmgmt/upload_app", form);
        Assert.True(upload.IsSuccessStatusCode, await upload.Content.ReadAsStringAsync());
    }

    private static async Task CallAsync(WebNode node, string function, byte[] input)
    {
        using var body = new ByteArrayContent(input);
        using var response = await node.Client.PostAsync($"/app/{function}", body);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    private static async Task<string> IdAsync(WebNode node)
    {
        using var response = await node.Client.GetAsync(Api + "?limit=1");
        var entries = (await response.JsonAsync()).GetProperty("invocations");
        return entries[0].GetProperty("id").GetString()!;
    }

    private static async Task<JsonElement> PostAsync(WebNode node, string path)
    {
        using var response = await node.Client.PostAsync(Api + path, null);
        return await response.JsonAsync();
    }

    private static string OutputOf(JsonElement response, string form) =>
        response.GetProperty("output").GetProperty(form).GetString()!;
}
