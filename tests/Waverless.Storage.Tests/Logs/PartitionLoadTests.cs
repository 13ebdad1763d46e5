using Waverless.Kv;
using Waverless.Kv.Logs;

namespace Waverless.Storage.Logs;

/// <summary>An engine loads a large partition from the shared log.</summary>
public sealed class PartitionLoadTests : IDisposable
{
    private readonly string _folder = Directory
        .CreateTempSubdirectory("waverless-storage-")
        .FullName;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [FullRunFact]
    public async Task The_entries_of_the_log_replace_records_of_the_checkpoint()
    {
        var partition = await LoadedPartition.CreateAsync();
        var log = new TestLog { Content = partition.ReadAll };
        await using var memory = await LoadedPartition.OpenAsync(new MemoryStorageEngine(), log);
        await using var disk = await OpenAsync(log);
        foreach (var engine in new IStorageEngine[] { memory, disk })
        {
            await ((ILoggedEngine)engine).LoadAsync(partition.Head, Ct);
            await LoadedPartition.AssertLoadedAsync(engine);
        }

        // Most records must not have taken the way through the write buffer.
        var statistics = await disk.GetStatisticsAsync(Ct);
        Assert.InRange(statistics.TableBytes, 20_000_000, 40_000_000);
        AssertNoFilesLeft();

        // Replaces the copy. The snapshot must still have the previous one.
        using (var snapshot = await disk.SnapshotAsync(LoadedPartition.Id, default, Ct))
        {
            await ((ILoggedEngine)disk).LoadAsync(partition.Head, Ct);
            await LoadedPartition.AssertLoadedAsync(disk);
            var before = await snapshot.ScanAsync(KvRange.Prefix(default), KeyArea.Data, Ct);
            Assert.NotEmpty(before.Entries);
        }

        Assert.True((await disk.VerifyAsync(Ct)).IsSound);
    }

    [FullRunFact]
    public async Task Records_that_are_not_in_order_are_loaded_too()
    {
        var partition = await LoadedPartition.CreateAsync();
        var log = new TestLog
        {
            Content = reader =>
            {
                partition.ReadRecords(reader, from: 100);
                partition.ReadRecords(reader, count: 100);
                partition.ReadEntries(reader);
            },
        };
        await using var engine = await OpenAsync(log);

        await ((ILoggedEngine)engine).LoadAsync(partition.Head, Ct);

        await LoadedPartition.AssertLoadedAsync(engine);
        Requires.HardLinks();
        AssertNoFilesLeft();
    }

    [FullRunTheory]
    [InlineData(300, false)]
    [InlineData(int.MaxValue, true)]
    public async Task An_interrupted_load_leaves_nothing_behind(int records, bool hasEntry)
    {
        var partition = await LoadedPartition.CreateAsync();
        var log = new TestLog
        {
            Content = reader =>
            {
                partition.ReadRecords(reader, count: records);
                if (hasEntry)
                {
                    reader.AddEntry(new Keyspaces.RecordBatch().Encoded);
                }

                throw new StorageException(StorageError.Unavailable, "connection lost");
            },
        };
        await using var engine = await OpenAsync(log);

        var error = await Assert.ThrowsAsync<StorageException>(() =>
            ((ILoggedEngine)engine).LoadAsync(partition.Head, Ct)
        );

        Assert.Equal("connection lost", error.Message);
        AssertNoFilesLeft();
        Assert.Equal(0, (await engine.GetStatisticsAsync(Ct)).TableBytes);
        Assert.Empty(engine.Partitions);

        log.Content = partition.ReadAll;
        await ((ILoggedEngine)engine).LoadAsync(partition.Head, Ct);
        await LoadedPartition.AssertLoadedAsync(engine);
    }

    [FullRunFact]
    public async Task A_full_disk_ends_the_load_with_a_clear_error()
    {
        using var disk = TmpfsMount.OrSkip(mebibytes: 16);
        var partition = await LoadedPartition.CreateAsync();
        var log = new TestLog { Content = partition.ReadAll };
        await using var engine = await LoadedPartition.OpenAsync(
            new RocksDbStorageEngine(
                new RocksDbStorageOptions { Folder = disk.Folder, DiskReserveBytes = 0 }
            ),
            log
        );

        var error = await Assert.ThrowsAsync<StorageException>(() =>
            ((ILoggedEngine)engine).LoadAsync(partition.Head, Ct)
        );

        Assert.Contains("disk is full", error.Message, StringComparison.Ordinal);
        Assert.Empty(Directory.GetDirectories(disk.Folder));
        Assert.Empty(engine.Partitions);
    }

    [Fact]
    public async Task Files_of_a_load_that_a_crash_has_interrupted_are_deleted()
    {
        var abandoned = Directory.CreateDirectory(Path.Combine(_folder, "loading-abc"));
        await File.WriteAllTextAsync(Path.Combine(abandoned.FullName, "0.sst"), "x", Ct);

        await using var engine = await OpenAsync(new TestLog());

        AssertNoFilesLeft();
    }

    private Task<RocksDbStorageEngine> OpenAsync(TestLog log) =>
        LoadedPartition.OpenAsync(
            new RocksDbStorageEngine(new RocksDbStorageOptions { Folder = _folder }),
            log
        );

    private void AssertNoFilesLeft() => Assert.Empty(Directory.GetDirectories(_folder));
}
