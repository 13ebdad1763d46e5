using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Waverless.Hosting.Support;
using Waverless.Kv;

namespace Waverless.Hosting;

/// <summary>A host whose own data has filled its volume.</summary>
public sealed class FullVolumeTests
{
    private const int ValueBytes = 100_000;

    [DeepRunFact]
    [ExpectsLog(LogId.DiskFull)]
    public async Task A_host_on_a_full_volume_can_start_and_delete_keys()
    {
        using var volume = TmpfsMount.OrSkip(mebibytes: 128);
        var count = await FillAsync(volume, int.MaxValue);

        await using var node = await StartAsync(volume);
        var store = node.Store("shop");
        await UntilCommittedAsync(store, new KvBatch().Delete(Key(0)));

        Assert.Null(await store.GetAsync(Key(0)));
        Assert.Equal(Value(count - 1), (await store.GetAsync(Key(count - 1)))?.Value.ToArray());
    }

    [Fact]
    [ExpectsLog(LogId.DiskFull)]
    public async Task Deleting_keys_frees_space_for_new_writes()
    {
        using var volume = TmpfsMount.OrSkip(mebibytes: 128);
        var count = await FillAsync(volume, countMax: 60);
        await using var node = await StartAsync(volume);
        var store = node.Store("shop");

        for (var i = 0; i < count; i++)
        {
            await UntilCommittedAsync(store, new KvBatch().Delete(Key(i)));
        }

        await UntilCommittedAsync(store, new KvBatch().Set("new", Value(0)));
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

    [Fact]
    [ExpectsLog(LogId.DiskFailed)]
    public async Task A_store_that_needs_a_restart_fails_the_liveness_check()
    {
        using var volume = TmpfsMount.OrSkip(mebibytes: 128);
        await using var node = await StartAsync(volume);
        var checks = node.Services.GetRequiredService<HealthCheckService>();
        Task<HealthReport> LiveAsync() =>
            checks.CheckHealthAsync(check => check.Tags.Contains("live"));
        Assert.Equal(HealthStatus.Healthy, (await LiveAsync()).Status);

        // The store cannot create its next file.
        var mark = Directory
            .GetFiles(volume.Folder, "LASTWRITE", SearchOption.AllDirectories)
            .Single();
        Directory.Move(Path.GetDirectoryName(mark)!, Path.Combine(volume.Folder, "moved"));
        var count = 0;
        while (await TryWriteAsync(node.Store("shop"), count))
        {
            count++;
        }

        var live = Assert.Single((await LiveAsync()).Entries).Value;
        Assert.Equal(HealthStatus.Unhealthy, live.Status);
        Assert.Contains("Restart the node", live.Description, StringComparison.Ordinal);
    }

    /// <summary>
    /// Writes values until the store rejects one, and returns their number. Another file then takes the
    /// volume below its reserve of 16 MiB.
    /// </summary>
    private static async Task<int> FillAsync(TmpfsMount volume, int countMax)
    {
        var count = 0;
        await using (var node = await StartAsync(volume))
        {
            var store = node.Store("shop");
            while (count < countMax && await TryWriteAsync(store, count))
            {
                count++;
            }

            await node.Host.StopAsync();
        }

        var free = new DriveInfo(volume.Folder).AvailableFreeSpace;
        var other = Path.Combine(volume.Folder, "other");
        await File.WriteAllBytesAsync(other, new byte[Math.Max(0, free - (14 << 20))]);
        return count;
    }

    private static async Task<bool> TryWriteAsync(IKvStore store, int number) =>
        (await store.CommitAsync(new KvBatch().Set(Key(number), Value(number)))).IsCommitted;

    private static string Key(int number) => $"file_{number:0000}";

    /// <summary>Retries, because compactions in the background occupy and return space.</summary>
    private static async Task UntilCommittedAsync(IKvStore store, KvBatch batch) =>
        await Eventually.ReadAsync(
            async () => await store.CommitAsync(batch),
            result => result.IsCommitted
        );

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
