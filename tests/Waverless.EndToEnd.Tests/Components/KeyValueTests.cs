using System.Buffers;
using Microsoft.Extensions.DependencyInjection;
using Waverless.EndToEnd.Hosts;
using Waverless.Kv;

namespace Waverless.EndToEnd.Components;

/// <summary>The query names the bucket, in which the guest uses the key "a".</summary>
public abstract class KeyValueTests(ComponentNode fixture)
{
    private LiveNode Node => fixture.Node;

    [Theory]
    [InlineData("web", "keys", "swapped")]
    [InlineData("immediate", "keys", "swapped")]
    [InlineData("web", "afterwards", "late")]
    public async Task A_component_writes_below_the_name_of_its_bucket(
        string function,
        string check,
        string stored
    )
    {
        await Node.TextAsync($"wasi/{function}/{check}?{function}-{check}");

        Assert.Equal(stored, await fixture.Store.GetTextAsync($"{function}-{check}/a"));
    }

    [Theory]
    [InlineData("web", null)]
    [InlineData("immediate", "written")]
    public async Task A_failure_undoes_only_the_writes_of_a_transaction(
        string function,
        string? stored
    )
    {
        using var response = await Node.CallAsync(
            $"wasi/{function}/write-and-fail?{function}-fail"
        );

        Assert.False(response.IsSuccessStatusCode);
        Assert.Equal(stored, await fixture.Store.GetTextAsync($"{function}-fail/a"));
    }

    [Theory]
    [InlineData("web")]
    [InlineData("immediate")]
    public async Task Concurrent_increments_return_each_number_once_and_keep_the_expiry(
        string function
    )
    {
        var (key, expiry) = ($"{function}-count/a", DateTimeOffset.UtcNow.AddDays(1));
        await fixture.Store.CommitAsync(new KvBatch().Set(key, "99"u8, expiry));
        var expected = Enumerable.Range(100, 100).Select(number => $"{number} ").ToArray();

        var counts = await Task.WhenAll(
            expected.Select(_ => Node.TextAsync($"wasi/{function}/count?{function}-count"))
        );

        Assert.Equal(expected, counts.Order(StringComparer.Ordinal));
        var value = new ArrayBufferWriter<byte>();
        Assert.Equal(
            expiry.ToUnixTimeMilliseconds(),
            (await fixture.Store.GetAsync(key, value)).DeadlineMs
        );
        Assert.Equal("199"u8, value.WrittenSpan);
    }

    [Theory]
    [InlineData("404", "written")]
    [InlineData("503", null)]
    [InlineData("500", null)]
    [InlineData("500s", null)]
    public async Task Only_a_server_error_undoes_the_writes_and_the_client_gets_the_page(
        string status,
        string? stored
    )
    {
        using var response = await Node.CallAsync(
            $"wasi/web/write-and-respond?web-{status}",
            status
        );

        Assert.Equal(status[..3], $"{(int)response.StatusCode}");
        Assert.Equal("page", await response.Content.ReadAsStringAsync());
        Assert.Equal(stored, await fixture.Store.GetTextAsync($"web-{status}/a"));
    }

    [Fact]
    public async Task A_queued_request_with_a_client_error_commits_like_a_direct_one()
    {
        using var request = new HttpRequestMessage(
            HttpMethod.Post,
            "/wasi/web/write-and-respond?web-queued"
        );
        request.Headers.Add("Prefer", "respond-async");
        request.Content = new StringContent("404");

        using var response = await Node.Client.SendAsync(request);

        Assert.Equal(202, (int)response.StatusCode);
        await Eventually.HoldsAsync(async () =>
            await fixture.Store.GetTextAsync("web-queued/a") == "written"
        );
    }

    [Fact]
    public async Task A_bucket_of_another_app_has_only_the_shared_keys()
    {
        const string Manifest =
            "fns: {web: {http.any: , kvs: {'@wasi/a': [get], '@wasi/a{*}': [get]}}}";
        await Node.DeployAsync("reader", Zip.App(Manifest, TestApps.Wasm("wasi_interfaces")));
        await fixture.Store.CommitAsync(
            new KvBatch().Set("a", "shared"u8).Set("ab", "1"u8).Set("b", "1"u8)
        );

        Assert.Equal("shared", await Node.TextAsync("reader/web/read?@wasi"));
        Assert.Equal("a ab a ab a ab ", await Node.TextAsync("reader/web/list?@wasi"));
        using var write = await Node.CallAsync("reader/web/count?@wasi");
        Assert.False(write.IsSuccessStatusCode);
    }

    [Fact]
    public async Task Listing_returns_the_keys_of_all_partitions_in_order()
    {
        const string Manifest = """
            partition: 8
            fns: {web: {http.any: , kvs: {"k/{}": {ops: [get], partition: 0}}}}
            """;
        await Node.DeployAsync("spread", Zip.App(Manifest, TestApps.Wasm("wasi_interfaces")));
        var store = Node.Services.GetRequiredKeyedService<IKvStore>("spread");
        foreach (var tenant in "abcdef")
        {
            await store.SetTextAsync($"k/{tenant}", "1");
        }

        const string Once = "a b c d e f ";
        Assert.Equal(Once + Once + Once, await Node.TextAsync("spread/web/list?k"));
    }

    [Fact]
    public async Task Reading_a_blob_returns_its_content()
    {
        await using var writer = await fixture.Store.OpenBlobWriteAsync("web-blob/a");
        await writer.WriteAsync("green tea"u8.ToArray());
        await fixture.Store.CommitAsync(new KvBatch().SetBlob(await writer.CompleteAsync()));

        Assert.Equal("green tea", await Node.TextAsync("wasi/web/read?web-blob"));
    }

    [Fact]
    public async Task Listing_returns_each_readable_key_once_across_patterns_and_pages()
    {
        string[] readable =
        [
            "m/x",
            .. Enumerable.Range(1000, 3200).Select(number => $"n_{number}"),
        ];
        var batch = new KvBatch();
        foreach (var key in readable.Concat(["n_2.hidden", "o_1"]))
        {
            batch.Set(key, "1"u8);
        }

        await fixture.Store.CommitAsync(batch);

        var once = string.Join(' ', readable) + " ";
        Assert.Equal(once + once + once, await Node.TextAsync("wasi/narrow/list?default"));
        Assert.Equal("x x x ", await Node.TextAsync("wasi/narrow/list?m"));
    }
}

[Collection(nameof(PooledComponentNode))]
public sealed class PooledKeyValueTests(PooledComponentNode fixture) : KeyValueTests(fixture);

[Collection(nameof(ApiComponentNode))]
public sealed class ApiKeyValueTests(ApiComponentNode fixture) : KeyValueTests(fixture);
