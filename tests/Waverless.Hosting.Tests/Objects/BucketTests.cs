using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting.Support;
using Waverless.Kv;
using Waverless.Maintenance;
using Waverless.Tenancy;
using static Waverless.Hosting.Objects.ObjectHost;

namespace Waverless.Hosting.Objects;

/// <summary>A node with a bucket keeps the bytes of large blobs there.</summary>
public sealed class BucketTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly MemoryObjectStore _bucket = new();

    private string Data => _folder["data"];

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_bucket_that_is_added_later_gets_the_new_blobs()
    {
        await using (var first = await StartAsync(Data))
        {
            await first.PutAsync("photo_1", 1);
        }

        await using var node = await StartAsync(Data, _bucket);
        await node.PutAsync("photo_2", 2);

        Assert.Single(FilesIn(Data));
        Assert.Equal(1, await CountAsync(_bucket));
        await node.AssertHasAsync("photo_1", 1);
        await node.AssertHasAsync("photo_2", 2);
        Assert.Empty(await node.CheckAsync());
    }

    [Fact]
    public async Task A_deleted_blob_stays_for_the_retention_unless_its_key_is_erased()
    {
        await using var node = await StartAsync(Data, _bucket);
        foreach (var key in (string[])["photo_1", "photo_2", "photo_1", "photo_2"])
        {
            await node.PutAsync(key, 1);
        }

        await node.CollectedAsync(blobs: 2);
        Assert.True((await ExpireAsync(node, days: 29)).IsCommitted);
        Assert.Equal(4, await CountAsync(_bucket));

        Assert.True((await node.Store("app").EraseAsync("photo_1")).IsCommitted);
        Assert.Equal(2, await CountAsync(_bucket));

        await ExpireAsync(node, days: 31);
        Assert.Equal(1, await CountAsync(_bucket));
        await node.AssertHasAsync("photo_2", 1);
    }

    [Fact]
    public async Task The_erasure_of_a_tenant_deletes_only_its_objects()
    {
        await using var node = await StartAsync(Data, _bucket, w => w.UseTenants(_ => { }));
        foreach (var tenant in (string[])["acme", "globex", "acme", "globex"])
        {
            using var scope = TenantScope.Begin(tenant);
            await node.PutAsync("photo_1", 1);
        }

        await node.CollectedAsync(blobs: 2);
        using var across = TenantScope.BeginAcross();
        await node.Services.GetRequiredService<ITenants>().EraseAsync("acme");

        Assert.Equal(2, await CountAsync(_bucket));
    }

    [Fact]
    public async Task A_blob_above_the_quota_leaves_no_object()
    {
        await using var node = await StartAsync(
            Data,
            _bucket,
            w => w.Configure(options => options.AppBytesMax = 100_000)
        );

        await Assert.ThrowsAsync<KvWriteException>(() => node.PutAsync("photo_1", 1));

        Assert.Equal(0, await CountAsync(_bucket));
    }

    [Theory]
    [InlineData(false, "has no bucket")]
    [InlineData(true, "bucket lacks the object")]
    public async Task A_host_without_the_bucket_of_its_store_fails_loudly(
        bool hasOther,
        string error
    )
    {
        await using (var first = await StartAsync(Data, _bucket))
        {
            await first.PutAsync("photo_1", 1);
        }

        await using (var node = await StartAsync(Data, hasOther ? new MemoryObjectStore() : null))
        {
            var failure = await Assert.ThrowsAsync<StorageException>(() =>
                node.ReadAsync("photo_1")
            );
            Assert.Contains("bucket", failure.Message);
            Assert.Single(await node.CheckAsync());
            Assert.Contains(error, (await ExpireAsync(node, days: 0)).Reason);
            var erasure = await Assert.ThrowsAsync<KvWriteException>(async () =>
                await node.Store("app").EraseAsync("photo_1")
            );
            Assert.Contains(error, erasure.Message);
        }

        await using var again = await StartAsync(Data, _bucket);
        Assert.True((await again.Store("app").EraseAsync("photo_1")).IsCommitted);
        Assert.Equal(0, await CountAsync(_bucket));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [ExpectsLog(LogId.TriggersPaused, LogId.StorePaused, LogId.ForeignObjectsKept)]
    public async Task A_copy_reads_the_objects_of_its_original_and_deletes_only_its_own(
        bool isRestore
    )
    {
        await using (var first = await StartAsync(Data, _bucket))
        {
            await first.PutAsync("photo_1", 1);
            await first.PutAsync("photo_2", 2);
            await first
                .Services.GetRequiredService<IStoreMaintenance>()
                .BackupAsync(_folder["backup"]);
        }

        await (
            isRestore
                ? WaverlessBackup.RestoreAsync(_folder["backup"], _folder["copy"])
                : CopyAsync()
        );
        await using var original = await StartAsync(Data, _bucket);
        await original.Store("app").DeleteAsync("photo_2");
        await original.CollectedAsync(blobs: 1);

        await using var copy = await StartAsync(_folder["copy"], _bucket);
        await copy.AssertHasAsync("photo_2", 2);
        Assert.True((await copy.Store("app").EraseAsync("photo_1")).IsCommitted);
        await copy.PutAsync("photo_2", 3);
        await copy.PutAsync("photo_2", 4);
        await copy.CollectedAsync(blobs: 1);
        await ExpireAsync(copy, days: 31);

        Assert.Equal(3, await CountAsync(_bucket));
        await original.AssertHasAsync("photo_1", 1);
        await ExpireAsync(original, days: 31);
        Assert.Equal(2, await CountAsync(_bucket));
        await copy.AssertHasAsync("photo_2", 4);
    }

    /// <summary>Counts the objects with chunks.</summary>
    internal static async Task<int> CountAsync(IObjectStore bucket) =>
        await bucket.ListAsync("", default).CountAsync(entry => entry.Length > 100);

    private static async Task<CommitResult> ExpireAsync(TestNode node, int days)
    {
        var request = new Erasure(ErasureStep.OldObjects).ToCommit();
        request.Stamp(default, DateTimeOffset.UtcNow.AddDays(days).ToUnixTimeMilliseconds(), 0);
        return await node.Node.Engine.CommitAsync(Partition, request, default);
    }

    private Task CopyAsync()
    {
        foreach (var file in Directory.GetFiles(Data, "*", SearchOption.AllDirectories))
        {
            var target = Path.Combine(_folder["copy"], Path.GetRelativePath(Data, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }

        return Task.CompletedTask;
    }
}
