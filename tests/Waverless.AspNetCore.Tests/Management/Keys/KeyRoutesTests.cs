using System.Net;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.AspNetCore.Hosts;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Runtime;

namespace Waverless.AspNetCore.Management.Keys;

/// <summary>Routes that read and write the keys of apps.</summary>
public sealed class KeyRoutesTests(SharedNodes nodes) : IClassFixture<SharedNodes>
{
    private const string Api = "/_waverless/api/v1/";

    [Fact]
    public async Task A_value_can_be_written_read_and_deleted_and_a_write_triggers_functions()
    {
        await using var node = await StartAsync();
        var first = await PutAsync(node, "item_1", "one");
        using (var read = await node.Client.GetAsync(Api + "kv/app/value?key=item_1"))
        {
            Assert.Equal("one", await read.Content.ReadAsStringAsync());
            Assert.Equal($"{first}", read.Headers.GetValues("X-Waverless-Revision").Single());
            Assert.Equal("application/octet-stream", read.Content.Headers.ContentType?.ToString());
            Assert.Equal("nosniff", read.Headers.GetValues("X-Content-Type-Options").Single());
        }

        // Waits for the function that the write has triggered.
        await Eventually.HoldsAsync(async () =>
            (await node.Client.GetAsync(Api + "kv/app/value?key=seen_1")).StatusCode
            == HttpStatusCode.OK
        );

        using (var deleted = await node.Client.DeleteAsync(Api + "kv/app/value?key=item_1"))
        {
            Assert.Equal(HttpStatusCode.OK, deleted.StatusCode);
        }

        using var gone = await node.Client.GetAsync(Api + "kv/app/value?key=item_1");
        await gone.ProblemAsync(404, "unknown_key");
    }

    [FullRunTheory]
    [InlineData("GET", "value?key=map")]
    [InlineData("GET", "value?key=map&asOf=1")]
    [InlineData("GET", "history?key=map")]
    [InlineData("PUT", "value?key=map")]
    [InlineData("DELETE", "value?key=map")]
    [InlineData("POST", "undo?key=map&revision=1")]
    public async Task Internal_cluster_keys_return_404(string method, string path)
    {
        await using var cluster = await WebCluster.StartAsync(1);
        using var request = new HttpRequestMessage(
            new HttpMethod(method),
            $"{Api}kv/_waverless/{path}"
        );
        using var response = await cluster.Clients[0].SendAsync(request);
        await response.ProblemAsync(404, "not_found");
    }

    [Fact]
    public async Task A_write_or_delete_with_a_stale_revision_returns_409()
    {
        await using var node = await StartAsync();
        var first = await PutAsync(node, "item_1", "one", "&revision=0");
        using (var late = await SendAsync(node, "item_1", "two", "&revision=0"))
        {
            await late.ProblemAsync(409, "condition_failed");
        }

        await PutAsync(node, "item_1", "two", $"&revision={first}");
        using (
            var late = await node.Client.DeleteAsync(
                $"{Api}kv/app/value?key=item_1&revision={first}"
            )
        )
        {
            await late.ProblemAsync(409, "condition_failed");
        }

        Assert.Equal("two", await node.Client.GetStringAsync(Api + "kv/app/value?key=item_1"));
    }

    [Fact]
    public async Task A_long_value_is_stored_as_a_blob_and_read_back_unchanged()
    {
        await using var node = await StartAsync();
        var value = new byte[3_000_001];
        new Random(7).NextBytes(value);
        using (var content = new ByteArrayContent(value))
        using (var put = await node.Client.PutAsync(Api + "kv/app/value?key=big", content))
        {
            Assert.Equal(HttpStatusCode.OK, put.StatusCode);
        }

        Assert.Equal(value, await node.Client.GetByteArrayAsync(Api + "kv/app/value?key=big"));
        var entry = Assert.Single(Entries(await GetAsync(node, "kv/app")));
        Assert.True(entry.GetProperty("blob").GetBoolean());
        Assert.Equal(value.Length, entry.GetProperty("bytes").GetInt64());
    }

    [Fact]
    public async Task Keys_are_listed_in_pages_with_the_beginning_of_their_values()
    {
        await using var node = await StartAsync();
        for (var i = 0; i < 5; i++)
        {
            await PutAsync(node, $"list_{i}", new string('x', 500), "&ttl=1000");
        }

        await PutAsync(node, "other", "y");
        var keys = new List<string>();
        var path = "kv/app?prefix=list_&limit=2";
        string? next = "";
        while (next is not null)
        {
            var page = await GetAsync(node, path + (next.Length > 0 ? "&after=" + next : ""));
            keys.AddRange(Entries(page).Select(entry => entry.GetProperty("key").GetString()!));
            Assert.All(
                Entries(page),
                entry =>
                {
                    Assert.Equal(500, entry.GetProperty("bytes").GetInt32());
                    Assert.Equal(200, entry.GetProperty("preview").GetString()!.Length);
                    Assert.True(
                        entry.GetProperty("expires").GetDateTimeOffset() > DateTimeOffset.UtcNow
                    );
                }
            );
            next = page.TryGetProperty("next", out var after) ? after.GetString() : null;
        }

        Assert.Equal(["list_0", "list_1", "list_2", "list_3", "list_4"], keys);
        using var forged = await node.Client.GetAsync(Api + "kv/app?after=0.AAAA");
        await forged.ProblemAsync(400, "bad_request");
        var kept = Assert.Single((await GetAsync(node, "kv")).GetProperty("apps").EnumerateArray());
        Assert.Equal(6, kept.GetProperty("keys").GetInt32());
    }

    [Fact]
    public async Task A_binary_key_is_listed_and_read_in_base64()
    {
        await using var node = await StartAsync();
        byte[] key = [0xFF, 0x01];
        var store = node.Services.GetRequiredKeyedService<IKvStore>("app");
        await store.SetAsync(new KvKey(key), new byte[] { 0, 1, 2 });
        var entry = Assert.Single(Entries(await GetAsync(node, "kv/app")));
        var encoded = entry.GetProperty("keyBase64").GetString()!;
        Assert.Equal(key, Convert.FromBase64String(encoded));
        Assert.False(entry.TryGetProperty("preview", out _));
        var path = $"{Api}kv/app/value?keyBase64={Uri.EscapeDataString(encoded)}";
        Assert.Equal([0, 1, 2], await node.Client.GetByteArrayAsync(path));
    }

    [Fact]
    public async Task A_watch_streams_key_changes()
    {
        await using var node = await StartAsync();
        await PutAsync(node, "item_0", "before");
        using var events = await EventReader.OpenAsync(
            node.Client,
            Api + "kv/app/watch?prefix=item_"
        );

        // After the hello event, the subscription to the change log may still take a moment.
        var told = events.NextAsync();
        for (var i = 1; !told.IsCompleted; i++)
        {
            await PutAsync(node, "item_1", $"{i}");
            await Task.WhenAny(told, Task.Delay(10));
        }

        var (_, change) = await told;
        Assert.Equal("set", change.GetProperty("op").GetString());
        Assert.Equal("item_1", change.GetProperty("key").GetString());
        Assert.True(int.Parse(change.GetProperty("preview").GetString()!) >= 1);
    }

    [FullRunTheory]
    [InlineData("?partition=15")]
    [InlineData("/history?key=a&partition=15")]
    public async Task A_request_waits_until_the_node_knows_the_partitions(string path)
    {
        await using var cluster = await WebCluster.StartAsync(1);
        await UploadAsync(cluster, 16);
        var app = cluster.ServicesOf(1).GetRequiredService<Node>().Catalog.Current.Apps["app"];
        await Eventually.HoldsAsync(() => app.LayoutGate.IsOpen && app.Partitions.Count == 16);
        var stored = app.Partitions;
        app.LayoutGate.Close("The layout is unknown.");
        app.Partitions = new KeyPartitioner(app.Manifest with { Partitions = 1 });

        var request = cluster.Clients[0].GetAsync($"{Api}kv/app{path}");
        await Task.WhenAny(request, Task.Delay(300));
        app.Partitions = stored;
        app.LayoutGate.Open();

        using var response = await request;
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }

    [Fact]
    public async Task A_watch_ends_with_an_error_event_when_the_app_is_repartitioned()
    {
        await using var cluster = await WebCluster.StartAsync(1);
        await UploadAsync(cluster, 2);
        using var events = await EventReader.OpenAsync(cluster.Clients[0], Api + "kv/app/watch");

        await UploadAsync(cluster, 4);

        var (name, data) = await events.NextAsync().WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal("error", name);
        Assert.Contains("the change log of app#", data.ToString(), StringComparison.Ordinal);
    }

    [FullRunFact]
    public async Task A_watch_ends_with_an_error_event_when_a_partition_owner_is_down()
    {
        await using var cluster = await WebCluster.StartAsync(3);
        await UploadAsync(cluster, 16);

        await cluster.StopAsync(3);
        using var events = await EventReader.OpenAsync(cluster.Clients[0], Api + "kv/app/watch");
        var (name, _) = await events.NextAsync().WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal("error", name);
        await events.EndAsync().WaitAsync(TimeSpan.FromSeconds(30));
    }

    [FullRunTheory]
    [InlineData("GET", "kv/none", 404, "not_found")]
    [InlineData("GET", "kv/none/watch", 404, "not_found")]
    [InlineData("GET", "kv/app/value", 400, "bad_request")]
    [InlineData("GET", "kv/app?partition=1", 400, "bad_request")]
    [InlineData("GET", "kv/app?after=x", 400, "bad_request")]
    [InlineData("PUT", "kv/app/value?key=k&ttl=0", 400, "bad_request")]
    [InlineData("PUT", "kv/app/value?key=k&revision=x", 400, "bad_request")]
    public async Task An_invalid_key_request_returns_problem_details(
        string method,
        string path,
        int status,
        string code
    )
    {
        var node = await nodes.GetAsync(() => StartAsync());
        using var request = new HttpRequestMessage(new HttpMethod(method), Api + path);
        using var response = await node.Client.SendAsync(request);
        await response.ProblemAsync(status, code);
    }

    [Fact]
    public async Task Locks_timers_and_delayed_messages_are_listed()
    {
        await using var node = await StartAsync();
        var store = node.Services.GetRequiredKeyedService<IKvStore>("app");
        await using var held = await store.LockAsync("item_1");
        var one = Assert.Single(
            (await GetAsync(node, "locks")).GetProperty("locks").EnumerateArray()
        );
        Assert.Equal("item_1", one.GetProperty("key").GetString());
        Assert.Equal("write", one.GetProperty("mode").GetString());
        Assert.Equal(1, one.GetProperty("holders").GetInt32());

        await store.EnqueueTextAsync("later", "x", new() { Delay = TimeSpan.FromHours(2) });
        var timers = (await GetAsync(node, "timers?app=app"))
            .GetProperty("timers")
            .EnumerateArray()
            .ToList();
        Assert.Equal(
            ["manifest", "message"],
            timers.Select(t => t.GetProperty("kind").GetString())
        );
        Assert.Equal("app/hourly", timers[0].GetProperty("function").GetString());
        Assert.Equal("app/later", timers[1].GetProperty("function").GetString());
    }

    [Fact]
    public async Task The_size_of_an_app_includes_its_blobs()
    {
        const int Bytes = 3_000_000;
        await using var node = await StartAsync();
        using var film = new MemoryStream(new byte[Bytes]);
        await node.Services.GetRequiredKeyedService<IKvStore>("app").SetBlobAsync("film", film);

        var app = (await GetAsync(node, "kv")).GetProperty("apps")[0];

        Assert.Equal(1, app.GetProperty("keys").GetInt32());
        Assert.InRange(app.GetProperty("bytes").GetInt64(), Bytes, Bytes * 1.01);
    }

    private static async Task UploadAsync(WebCluster cluster, int partitions)
    {
        using var form = Zip.Form(
            ("app", Zip.App("one", $"partition: {partitions}\n" + Zip.Manifest))
        );
        using var upload = await cluster.Clients[0].PostAsync("/appmgmt/upload_app", form);
        Assert.Equal(HttpStatusCode.OK, upload.StatusCode);
    }

    private static Task<WebNode> StartAsync() =>
        WebNode.StartAsync(node =>
            node.AddFunction(
                    "app/see",
                    (FunctionContext call) => call.SetTextAsync("seen_1", "yes"),
                    f => f.Reads("item_{}").OnSet("item_{}").Writes("seen_{}")
                )
                .AddFunction("app/later", (string text) => text, f => f.OnMessage())
                .AddFunction(
                    "app/hourly",
                    () => "x",
                    f => f.Timer(FunctionTimer.Every(TimeSpan.FromHours(1)))
                )
        );

    private static async Task<ulong> PutAsync(
        WebNode node,
        string key,
        string value,
        string more = ""
    )
    {
        using var response = await SendAsync(node, key, value, more);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        return (await response.JsonAsync()).GetProperty("revision").GetUInt64();
    }

    private static async Task<HttpResponseMessage> SendAsync(
        WebNode node,
        string key,
        string value,
        string more
    )
    {
        using var content = new StringContent(value, Encoding.UTF8);
        return await node.Client.PutAsync($"{Api}kv/app/value?key={key}{more}", content);
    }

    private static JsonElement.ArrayEnumerator Entries(JsonElement page) =>
        page.GetProperty("entries").EnumerateArray();

    private static async Task<JsonElement> GetAsync(WebNode node, string path)
    {
        using var response = await node.Client.GetAsync(Api + path);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        return await response.JsonAsync();
    }
}
