using System.Buffers;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.EndToEnd.Delegates;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.EndToEnd.Guides;

/// <summary>The code of docs/guides/data.md.</summary>
public sealed class DataGuide
{
    [Fact]
    public async Task Values_are_stored_and_read_as_json()
    {
        await using var host = await GuideHost.StartAsync();
        var store = host.Store("shop");

        await store.SetJsonAsync("user_7", new User("Ann", "ann@example.com"));
        var user = await store.GetJsonAsync<User>("user_7");

        Assert.Equal(new User("Ann", "ann@example.com"), user);
        Assert.Equal(
            """{"name":"Ann","mail":"ann@example.com"}""",
            await store.GetTextAsync("user_7")
        );
    }

    [Fact]
    public async Task Json_written_directly_or_in_a_batch_is_read_by_GetManyJson()
    {
        await using var host = await GuideHost.StartAsync();
        var store = host.Store("shop");
        var (ann, bob) = (new User("Ann", "a@example.com"), new User("Bob", "b@example.com"));

        await store.SetJsonAsync("user_1", ann, TimeSpan.FromHours(1));
        await store.CommitAsync(
            new KvBatch().SetJson("user_2", bob).SetJson("user_3", ann, TimeSpan.FromHours(1))
        );

        var users = await store.GetManyJsonAsync<User>(["user_1", "user_2", "user_3", "user_4"]);
        Assert.Equal([ann, bob, ann, null], users);
    }

    [Fact]
    public async Task Values_can_be_written_with_a_lifetime_or_an_expiry_time()
    {
        await using var host = await GuideHost.StartAsync();
        var store = host.Store("shop");
        var value = "v"u8.ToArray();

        await store.SetTextAsync("session_7", "anna", TimeSpan.FromMinutes(20));
        await store
            .CommitAsync(
                new KvBatch().Set(
                    "offer_7",
                    value,
                    new DateTimeOffset(2127, 1, 1, 0, 0, 0, TimeSpan.Zero)
                )
            )
            .EnsureCommittedAsync();

        var read = await store.GetAsync("offer_7", new ArrayBufferWriter<byte>());
        Assert.Equal(4_954_435_200_000, read.DeadlineMs);
        Assert.True((await store.GetAsync("session_7", new ArrayBufferWriter<byte>())).Found);
    }

    [Fact]
    public async Task A_commit_applies_only_if_its_conditions_hold()
    {
        await using var host = await GuideHost.StartAsync();
        var store = host.Store("shop");
        await store.SetTextAsync("stock_tea", "1");

        var first = await OrderAsync();
        var second = await OrderAsync();

        Assert.True(first.IsCommitted);
        Assert.Equal((CommitStatus.ConditionFailed, 0), (second.Status, second.FailedCondition));
        Assert.Equal("0", await store.GetTextAsync("stock_tea"));

        async Task<CommitResult> OrderAsync()
        {
            var stock = await store.GetAsync("stock_tea");
            var result = await store.CommitAsync(
                new KvBatch()
                    .RequireAbsent("order_7") // condition 0
                    .RequireRevision("stock_tea", stock!.Value.Number) // condition 1
                    .Set("order_7", "tea"u8)
                    .Set("stock_tea", "0"u8)
            );
            return result;
        }
    }

    [Fact]
    public async Task A_scan_loop_ends_when_the_continuation_token_is_null()
    {
        await using var host = await GuideHost.StartAsync();
        var store = host.Store("shop");
        await store.SetTextAsync("orders/1", "a");
        var count = 0;

        string? token = null;
        do
        {
            var page = await store.ScanAsync(
                new KvScan { Range = KvRange.Prefix("orders/", limit: 100), Continuation = token }
            );
            token = page.Continuation;
            count += page.Entries.Count;
        } while (token is not null);

        Assert.Equal(1, count);
    }

    [Fact]
    public async Task Many_keys_are_read_and_changed()
    {
        await using var host = await GuideHost.StartAsync();
        var store = host.Store("shop");
        string[] teas = ["green", "black"];
        await store.SetJsonAsync("order_2", new Order(2, "tea", 3), ShopJson.Default.Order);

        var orders = await store.GetManyJsonAsync(["order_1", "order_2"], ShopJson.Default.Order);
        await store.CommitManyAsync(teas, (batch, tea) => batch.Set($"stock_{tea}", "0"u8));
        var deleted = await store.DeleteRangeAsync(KvRange.Prefix("stock_"));

        Assert.Equal([null, new Order(2, "tea", 3)], orders);
        Assert.Equal(2, deleted);
    }

    [Fact]
    public async Task A_watch_returns_the_changes_made_after_a_scan()
    {
        await using var host = await GuideHost.StartAsync();
        var store = host.Store("shop");
        await store.SetTextAsync("order_1", "tea");

        var seen = await store.GetRevisionAsync();
        var orders = await store.ScanAsync(KvRange.Prefix("order_"));
        await store.SetTextAsync("order_2", "tea");

        Assert.Single(orders.Entries);
        Assert.Equal("order_2", $"{(await store.WatchAsync(seen).FirstAsync()).Key}");
    }

    [Fact]
    public async Task A_watch_returns_committed_changes()
    {
        await using var host = await GuideHost.StartAsync();
        var store = host.Store("shop");
        var seen = default(Revision);
        var ct = TestContext.Current.CancellationToken;
        await store.SetTextAsync("order_1", "tea");
        var lines = new StringBuilder();

        await foreach (var change in store.WatchAsync(after: seen, ct: ct))
        {
            lines.Append($"{change.Kind} {change.Key}");
            seen = change.Revision;
            if (change.Key == KvKey.FromString("order_1"))
            {
                break;
            }
        }

        Assert.Equal("Set order_1", lines.ToString());
    }

    [Fact]
    public async Task Functions_read_and_write_blobs()
    {
        await using var host = await GuideHost.StartAsync(waverless =>
            waverless.AddFunction(
                "films/shrink",
                ShrinkAsync,
                f => f.OnSet("films/{}").Writes("previews/{}")
            )
        );
        var store = host.Store("films");
        using var film = new MemoryStream(new byte[400_000]);

        await store.SetBlobAsync("films/1", film);
        await host.TextAsync("films", "previews/1");

        using var reader = await store.OpenBlobReadAsync("previews/1");
        Assert.Equal(100_000, reader!.Length);

        static async Task ShrinkAsync(FunctionContext context)
        {
            using var film = await context.OpenBlobReadAsync("films/1");
            using var preview = new MemoryStream();
            await film!.CopyToAsync(preview, count: 100_000);
            preview.Position = 0;
            await context.SetBlobAsync("previews/1", preview);
        }
    }

    [Fact]
    public async Task A_blob_keeps_its_content_type_and_file_name()
    {
        await using var host = await GuideHost.StartAsync();
        var store = host.Store("photos");
        var ct = TestContext.Current.CancellationToken;
        using var upload = new MemoryStream([1, 2, 3]);

        await store.SetBlobAsync("photos/1", upload, "image/png", fileName: "cat.png", ct);

        using var photo = await store.OpenBlobReadAsync("photos/1", ct);
        using var image = photo!.AsStream();
        var download = (image, photo.ContentType, photo.FileName);

        Assert.Equal((image, "image/png", "cat.png"), download);
        Assert.Equal(3, image.Length);
    }

    [Fact]
    public async Task Blobs_are_streamed()
    {
        await using var host = await GuideHost.StartAsync();
        var store = host.Store("films");
        var ct = TestContext.Current.CancellationToken;
        var bytes = new byte[1_200_000];
        new Random(7).NextBytes(bytes);
        using var stream = new MemoryStream(bytes);
        using var response = new MemoryStream();

        await store.SetBlobAsync("films/1", stream, ct); // whole or not at all
        await WriteAsync();
        await ReadAsync();

        Assert.Equal(bytes[1_000_000..1_065_536], response.ToArray());
        Assert.Equal("1", await store.GetTextAsync("index"));

        async Task WriteAsync()
        {
            await using var writer = await store.OpenBlobWriteAsync("films/2", ct);
            await writer.WriteAsync(bytes, ct); // in chunks of 256 KiB, not visible yet
            var blob = await writer.CompleteAsync(ct);
            await store
                .CommitAsync(
                    new KvBatch().RequireAbsent("films/2").SetBlob(blob).Set("index", "1"u8),
                    ct
                )
                .EnsureCommittedAsync();
        }

        async Task ReadAsync()
        {
            using var reader = await store.OpenBlobReadAsync("films/1", ct);
            await reader!.CopyToAsync(response, offset: 1_000_000, count: 65_536, ct);
        }
    }
}

internal sealed record User(string Name, string Mail);
