using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Exports;
using Waverless.Hosting.Cluster;
using Waverless.Hosting.Support;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Maintenance;
using Waverless.Storage;
using Waverless.Tenancy;
using static Waverless.Hosting.Objects.ObjectHost;

namespace Waverless.Hosting.Objects;

/// <summary>A node with a data folder keeps the bytes of large blobs in files.</summary>
public sealed class ObjectFolderTests : IDisposable
{
    private readonly TempFolder _folder = new();

    private string Data => _folder["data"];

    private string[] Files => FilesIn(Data);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_large_blob_is_written_once_in_few_commits_and_a_small_one_stays_in_the_store()
    {
        const int Bytes = 9_000_000;
        await using var node = await StartAsync(Data);
        await node.PutAsync("photo_small", 1, BlobStore.ChunkBytes - 1);
        Assert.Empty(Files);
        var maintenance = node.Services.GetRequiredService<IStoreMaintenance>();
        var before = await maintenance.GetStatisticsAsync();
        var revision = await node.Store("app").GetRevisionAsync();

        await node.PutAsync("photo_1", 2, Bytes);

        var after = await maintenance.GetStatisticsAsync();
        Assert.Equal(3, Files.Length);
        Assert.Equal(revision.Number + 5, (await node.Store("app").GetRevisionAsync()).Number);
        var written =
            Files.Sum(file => new FileInfo(file).Length) + after.LogBytes - before.LogBytes;
        Assert.InRange(written, Bytes, Bytes * 1.01);
        var size = after.Partitions.Single(one => one.Id == Partition).Keys.Bytes;
        Assert.InRange(size - BlobStore.ChunkBytes, Bytes, Bytes * 1.01);
        Assert.True(node.Node.Engine.As<IPartitionTransfer>()!.EstimateBytes(Partition) > Bytes);
        await node.AssertHasAsync("photo_1", 2, Bytes);
        Assert.Empty(await node.CheckAsync());
        if (!OperatingSystem.IsWindows())
        {
            Assert.Equal(PrivateFiles.OfFile, File.GetUnixFileMode(Files[0]));
        }
    }

    [Fact]
    public async Task A_writer_without_memory_for_a_batch_commits_each_chunk()
    {
        var batches = new BlobBatches(2 * BlobBatches.Bytes);
        var first = batches.Rent()!;
        Assert.NotNull(batches.Rent());
        Assert.Null(batches.Rent());
        batches.Return(first);
        Assert.NotNull(batches.Rent());

        await using var node = await StartAsync(
            Data,
            more: w => w.Services.AddSingleton(new Concurrency.MemoryBudget(128 << 20))
        );
        await using var other = await node.Store("app").OpenBlobWriteAsync("photo_other");
        await other.WriteAsync(Content(1));
        await node.PutAsync("photo_1", 2);
        Assert.Equal(3, Files.Length);
        await node.AssertHasAsync("photo_1", 2);
    }

    [Fact]
    public async Task A_replaced_file_stays_for_its_reader_unless_its_key_is_erased()
    {
        await using var node = await StartAsync(Data);
        await node.PutAsync("photo_1", 1);
        await node.PutAsync("photo_2", 2);
        using (var kept = await node.Store("app").OpenBlobReadAsync("photo_1"))
        using (var erased = await node.Store("app").OpenBlobReadAsync("photo_2"))
        {
            await node.PutAsync("photo_1", 3);
            await node.PutAsync("photo_2", 4);
            await node.CollectedAsync(blobs: 2);
            Assert.Equal(4, Files.Length);

            Assert.True((await node.Store("app").EraseAsync("photo_2")).IsCommitted);

            Assert.Equal(2, Files.Length);
            Assert.Equal(Content(1), await ReadAllAsync(kept!));
            await Assert.ThrowsAsync<StorageException>(() => ReadAllAsync(erased!));
        }

        await Eventually.HoldsAsync(() => Files.Length == 1);
        await node.AssertHasAsync("photo_1", 3);
    }

    [Theory]
    [InlineData("wrong checksum")]
    [InlineData("has only")]
    [InlineData("is missing")]
    public async Task A_damaged_file_fails_reads_and_the_check_until_its_key_is_deleted(
        string defect
    )
    {
        await using var node = await StartAsync(Data);
        await node.PutAsync("photo_1", 1);
        var file = Assert.Single(Files);
        var bytes = await File.ReadAllBytesAsync(file);
        bytes[^1] ^= 1;
        await File.WriteAllBytesAsync(file, defect == "has only" ? bytes[..1000] : bytes);
        if (defect == "is missing")
        {
            File.Delete(file);
        }

        var failure = await Assert.ThrowsAsync<StorageException>(() => node.ReadAsync("photo_1"));

        Assert.Equal(StorageError.Corrupted, failure.Error);
        Assert.Contains(defect, failure.Message);
        Assert.Contains("'photo_1'", Assert.Single(await node.CheckAsync()));
        await node.Store("app").DeleteAsync("photo_1");
        await node.CollectedAsync(blobs: 0);
        Assert.Empty(await node.CheckAsync());
    }

    [Fact]
    public async Task A_start_deletes_the_files_without_a_reference()
    {
        await using (var first = await StartAsync(Data))
        {
            await first.PutAsync("photo_1", 1);
        }

        var file = Assert.Single(Files);
        File.Copy(file, file[..^8] + "01234567");

        await using var node = await StartAsync(Data);
        await Eventually.HoldsAsync(() => Files.Length == 1);
        await node.AssertHasAsync("photo_1", 1);
    }

    [Fact]
    [ExpectsLog(LogId.TriggersPaused)]
    public async Task A_backup_has_the_files_of_its_moment_and_a_format_that_keeps_out_earlier_releases()
    {
        await using (var first = await StartAsync(Data))
        {
            var maintenance = first.Services.GetRequiredService<IStoreMaintenance>();
            await maintenance.BackupAsync(_folder["empty"]);
            await first.PutAsync("photo_1", 1);
            using var reader = await first.Store("app").OpenBlobReadAsync("photo_1");
            await first.PutAsync("photo_1", 2);
            await first.CollectedAsync(blobs: 1);
            await maintenance.BackupAsync(_folder["backup"]);
            await first.Store("app").EraseAsync("photo_1");
            await first.PutAsync("photo_2", 3);
        }

        Assert.Single(FilesIn(_folder["backup"]));
        Assert.Contains(
            "\"storeFormat\": 4",
            File.ReadAllText(_folder["empty/waverless-backup.json"])
        );
        Assert.Contains(
            "\"storeFormat\": 5",
            File.ReadAllText(_folder["backup/waverless-backup.json"])
        );
        await WaverlessBackup.RestoreAsync(_folder["backup"], Data);

        Assert.Single(Files);
        await using var node = await StartAsync(Data);
        await node.AssertHasAsync("photo_1", 2);
        await node.Store("app").EraseAsync("photo_1");
        Assert.Empty(Files);
        await StoreBackup.VerifyAsync(_folder["backup"]);
    }

    [Fact]
    public async Task Exports_and_the_records_for_a_database_contain_the_bytes()
    {
        await using (var node = await StartAsync(Data))
        {
            await node.PutAsync("photo_1", 1, 1_500_000);
            var exports = node.Services.GetRequiredService<IAppExports>();
            using var lines = new MemoryStream();
            await exports.ExportAsync("app", lines);
            lines.Position = 0;
            await exports.ImportAsync("app", lines, new() { Replace = true });
            await node.AssertHasAsync("photo_1", 1, 1_500_000);
            await Eventually.HoldsAsync(() => Files.Length == 1);
        }

        await using var stopped = await StoppedStore.OpenAsync(Data, default);
        await using var target = new MemoryStorageEngine();
        await target.OpenAsync(new NoListener(), TimeProvider.System, default);
        using var export = stopped.Export(Partition);
        var import = ((IPartitionTransfer)target).Import(Partition, export.Incarnation);
        for (List<MovedRecord> records = []; export.ReadNext(records, 1 << 20); records.Clear())
        {
            import.Write(records);
        }

        import.Complete();
        var chunks = await new RecordReader(target, Partition).ReadRecordsAsync(
            BlobKeys.ChunkPrefix.ToArray(),
            default
        );
        Assert.Equal(
            Content(1, 1_500_000),
            chunks.SelectMany(chunk => chunk.Value.ToArray()).ToArray()
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_quota_counts_the_files_also_after_a_restart(bool isOfTenant)
    {
        await using (var first = await StartAsync(Data, more: Limit))
        {
            using var acme = isOfTenant ? TenantScope.Begin("acme") : default(IDisposable);
            await first.PutAsync("photo_1", 1);
        }

        await using var node = await StartAsync(Data, more: Limit);
        using var scope = isOfTenant ? TenantScope.Begin("acme") : default(IDisposable);
        var refused = await Assert.ThrowsAsync<KvWriteException>(() => node.PutAsync("photo_2", 2));

        Assert.Equal(CommitRejection.QuotaExceeded, refused.Result.Rejection);
        await Eventually.HoldsAsync(() => Files.Length == 1);
        await node.Store("app").DeleteAsync("photo_1");
        await node.CollectedAsync(blobs: 0);
        await node.PutAsync("photo_2", 2);
        Assert.Empty(await node.CheckAsync());

        void Limit(IWaverlessBuilder waverless)
        {
            if (isOfTenant)
            {
                waverless.UseTenants(tenants => tenants.Quota(bytes: 1_000_000));
            }
            else
            {
                waverless.Configure(options => options.AppBytesMax = 1_000_000);
            }
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_deletion_of_an_app_leaves_no_object(bool hasBucket)
    {
        var bucket = hasBucket ? new MemoryObjectStore() : null;
        await using var node = await StartAsync(Data, bucket);
        await node.Store("gone").SetBlobAsync("a", new MemoryStream(Content(1)));
        await node.Store("gone").SetBlobAsync("a", new MemoryStream(Content(2)));
        using var reader = await node.Store("gone").OpenBlobReadAsync("a");
        var apps = node.Services.GetRequiredService<IApps>();

        Assert.True(await apps.RemoveAsync("gone", AppDataPolicy.Delete));

        Assert.Empty(Files);
        Assert.Equal(0, bucket is null ? 0 : await BucketTests.CountAsync(bucket));
        Assert.False(await node.Node.Remover.HasDataAsync("gone"));
    }

    [Fact]
    public async Task The_reads_of_the_collector_grow_no_faster_than_the_blobs()
    {
        const int Blobs = 300;
        OwnerCounter? counter = null;
        await using var node = await StartAsync(
            Data,
            more: w =>
                w.UseMemory()
                    .Configure(options => options.DataFolder = null)
                    .DecorateStorage((inner, _) => counter = new OwnerCounter(inner))
        );
        for (var i = 0; i < Blobs; i++)
        {
            await node.PutAsync($"photo_{i}", i, bytes: 1);
        }

        for (var i = 0; i < Blobs; i++)
        {
            await node.Store("app").DeleteAsync($"photo_{i}");
        }

        await node.CollectedAsync(blobs: 0);
        Assert.InRange(counter!.Reads, Blobs, 10 * Blobs);
    }

    /// <summary>Counts the reads of keys, which the collector makes for each blob that it checks.</summary>
    private sealed class OwnerCounter(IStorageEngine inner) : DelegatingStorageEngine(inner)
    {
        private int _reads;

        public int Reads => _reads;

        public override ValueTask<KvRead> GetAsync(
            PartitionId p,
            KvKey key,
            ReadOptions how,
            System.Buffers.IBufferWriter<byte> into,
            CancellationToken ct
        )
        {
            Interlocked.Add(ref _reads, how.Area == KeyArea.Data ? 1 : 0);
            return base.GetAsync(p, key, how, into, ct);
        }
    }
}
