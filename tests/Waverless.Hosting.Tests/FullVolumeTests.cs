using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting.Support;
using Waverless.Kv;

namespace Waverless.Hosting;

/// <summary>A host whose own data has filled its volume.</summary>
public sealed class FullVolumeTests
{
    private const int ValueBytes = 100_000;

    [Fact]
    [ExpectsLog(LogId.DiskFull)]
    public async Task A_host_on_a_full_volume_starts_and_deletes_until_it_can_write_again()
    {
        using var volume = TmpfsMount.OrSkip(mebibytes: 128);
        var count = 0;
        await using (var first = await StartAsync(volume))
        {
            var store = first.Store("shop");
            while ((await store.SetAsync($"file_{count:0000}", Value(count))).IsCommitted)
            {
                count++;
            }

            // Occupies the rest, and the space that compactions in progress may still return.
            var free = new DriveInfo(volume.Folder).AvailableFreeSpace;
            await File.WriteAllBytesAsync(
                Path.Combine(volume.Folder, "other"),
                new byte[Math.Max(0, free - (12 << 20))]
            );
            await first.Host.StopAsync();
        }

        await using var node = await StartAsync(volume);
        var shop = node.Store("shop");
        var last = $"file_{count - 1:0000}";
        Assert.Equal(Value(count - 1), (await shop.GetAsync(last))?.Value.ToArray());
        for (var i = 0; i < count - 1; i++)
        {
            await UntilCommittedAsync(shop, new KvBatch().Delete($"file_{i:0000}"));
        }

        for (var i = 0; i < count / 4; i++)
        {
            await UntilCommittedAsync(shop, new KvBatch().Set($"new_{i:0000}", Value(i)));
        }

        Assert.Null(await shop.GetAsync("file_0000"));
        Assert.Equal(Value(count - 1), (await shop.GetAsync(last))?.Value.ToArray());
    }

    [Fact]
    [ExpectsLog(LogId.DiskFull)]
    public async Task The_reserve_accepts_deletions_but_no_writes()
    {
        using var volume = TmpfsMount.OrSkip(mebibytes: 64);
        await using var node = await StartAsync(volume);
        var store = node.Store("shop");
        await store.SetTextAsync("a", "1");
        await store.SetTextAsync("b", "1");
        var free = new DriveInfo(volume.Folder).AvailableFreeSpace;
        var other = Path.Combine(volume.Folder, "other");
        await File.WriteAllBytesAsync(other, new byte[free - (5 << 20)]);

        // The free space is checked at least once per MiB.
        var large = new KvBatch().Set("c", new byte[600_000]).Set("d", new byte[600_000]);
        var written = await store.CommitAsync(large);
        var mixed = await store.CommitAsync(new KvBatch().Delete("a").Set("c", "1"u8));
        var deleted = await store.DeleteAsync("b");

        Assert.Equal(CommitRejection.StorageFull, written.Rejection);
        Assert.Equal(CommitRejection.StorageFull, mixed.Rejection);
        Assert.True(deleted.IsCommitted, deleted.Reason);
        Assert.Equal("1", await store.GetTextAsync("a"));
        Assert.Null(await store.GetTextAsync("b"));
    }

    /// <summary>Retries, because compactions in the background occupy and return space.</summary>
    private static async Task UntilCommittedAsync(IKvStore store, KvBatch batch)
    {
        for (
            var attempt = 0;
            await store.CommitAsync(batch) is { IsCommitted: false } failed;
            attempt++
        )
        {
            Assert.True(attempt < 3_000, failed.Reason);
            await Task.Delay(20);
        }
    }

    private static byte[] Value(int seed)
    {
        var value = new byte[ValueBytes];
        new Random(seed).NextBytes(value);
        return value;
    }

    private static Task<TestNode> StartAsync(TmpfsMount volume) =>
        TestNode.StartAsync(
            w => w.AddFunction("shop/sweep", () => { }, f => f.Timer("1h")),
            TestNode.Settings(("DataFolder", Path.Combine(volume.Folder, "data")))
        );
}
