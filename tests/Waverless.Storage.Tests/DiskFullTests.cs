using System.Buffers;
using System.Globalization;
using System.Text;
using Waverless.Kv;
using Waverless.Storage.Logs;
using Waverless.Testing.Contracts.Storage;

namespace Waverless.Storage;

/// <summary>
/// With a full disk, writes are rejected and reads work. Writes succeed again when there is space.
/// </summary>
public sealed class DiskFullTests
{
    private static readonly PartitionId P = new("shop", 0);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [FullRunTheory]
    [InlineData(StorageDurability.Process, 16 << 20, 0)]
    [InlineData(StorageDurability.Disk, 16 << 20, 0)]
    [InlineData(StorageDurability.Process, 2 << 20, null)]
    [InlineData(StorageDurability.Process, 16 << 20, null)]
    [InlineData(StorageDurability.Disk, 16 << 20, null)]
    public async Task A_full_disk_rejects_writes_serves_reads_and_recovers_when_space_is_freed(
        StorageDurability durability,
        int writeBufferBytes,
        int? reserveBytes
    )
    {
        // The small write buffer is flushed while the disk is full. Data of the large buffers is
        // still in the log. Without a reserve, RocksDB may block writers until a flush succeeds.
        using var disk = TmpfsMount.OrSkip(mebibytes: 48);
        var ballast = Path.Combine(disk.Folder, "ballast");
        await File.WriteAllBytesAsync(ballast, new byte[36 << 20], Ct);
        var options = new RocksDbStorageOptions
        {
            Folder = Path.Combine(disk.Folder, "data"),
            Durability = durability,
            WriteBufferBytes = writeBufferBytes,
            DiskReserveBytes = reserveBytes,
        };
        int acknowledged;
        await using (var engine = await OpenAsync(options))
        {
            var (count, refusal) = await FillAsync(engine);
            acknowledged = count;
            Assert.Equal(CommitRejection.StorageFull, refusal.Rejection);
            Assert.Contains("disk is full", refusal.Reason, StringComparison.Ordinal);
            Assert.Equal(StorageHealth.Full, engine.Health);
            await AssertAllReadAsync(engine, acknowledged);

            File.Delete(ballast);
            Assert.InRange(await AttemptsToHealAsync(engine), 1, reserveBytes is null ? 1 : 600);
            Assert.Equal(StorageHealth.Serving, engine.Health);
            Assert.True((await PutAsync(engine, acknowledged++)).IsCommitted);
            await AssertAllReadAsync(engine, acknowledged);
        }

        await using var again = await OpenAsync(options);
        await AssertAllReadAsync(again, acknowledged);
    }

    [FullRunFact]
    public async Task A_store_with_a_long_log_opens_on_a_disk_without_a_free_byte()
    {
        using var disk = TmpfsMount.OrSkip(mebibytes: 128);
        var options = new RocksDbStorageOptions
        {
            Folder = Path.Combine(disk.Folder, "data"),
            WriteBufferBytes = 8 << 20,
        };
        await using (var engine = await OpenAsync(options))
        {
            for (var i = 0; i < 750; i++)
            {
                Assert.True((await PutAsync(engine, i)).IsCommitted);
            }
        }

        var free = new DriveInfo(disk.Folder).AvailableFreeSpace;
        await File.WriteAllBytesAsync(Path.Combine(disk.Folder, "other"), new byte[free], Ct);
        await using var again = await OpenAsync(options);

        await AssertAllReadAsync(again, 750);
        var deletion = new Commit();
        deletion.Delete(Key(0));
        Assert.True((await again.CommitAsync(P, deletion, Ct)).IsCommitted);
    }

    [FullRunFact]
    public async Task A_store_that_has_run_out_of_space_finds_freed_space_without_a_commit()
    {
        using var disk = TmpfsMount.OrSkip(mebibytes: 48);
        var other = Path.Combine(disk.Folder, "other");
        await File.WriteAllBytesAsync(other, new byte[36 << 20], Ct);
        await using var engine = await OpenAsync(
            new()
            {
                Folder = Path.Combine(disk.Folder, "data"),
                WriteBufferBytes = 16 << 20,
                DiskReserveBytes = 0,
            }
        );
        var (count, _) = await FillAsync(engine);
        Assert.Contains(
            "disk is full",
            ((IStoreRoom)engine).FindObstacle(),
            StringComparison.Ordinal
        );

        File.Delete(other);

        await Eventually.HoldsAsync(() => ((IStoreRoom)engine).FindObstacle() is null);
        Assert.Equal(StorageHealth.Serving, engine.Health);
        await AssertAllReadAsync(engine, count);
        Assert.True((await engine.VerifyAsync(Ct)).IsSound);
    }

    [FullRunFact]
    public async Task A_full_local_copy_rejects_a_commit_before_the_shared_log_has_it()
    {
        using var disk = TmpfsMount.OrSkip(mebibytes: 48);
        var log = new TestLog();
        await using var engine = await LoadedPartition.OpenAsync(
            new RocksDbStorageEngine(new() { Folder = disk.Folder, DiskReserveBytes = 40 << 20 }),
            log
        );

        var (count, refusal) = await FillAsync(engine);
        Assert.Equal(CommitRejection.StorageFull, refusal.Rejection);
        Assert.Equal(StorageHealth.Full, engine.Health);
        Assert.Equal(count, log.Entries);

        var end = new Commit { MayUseReserve = true };
        end.Put("result"u8, new byte[40_000]);
        Assert.True((await engine.CommitAsync(P, end, Ct)).IsCommitted);
        await AssertAllReadAsync(engine, count);
    }

    private static async Task<RocksDbStorageEngine> OpenAsync(RocksDbStorageOptions options)
    {
        var engine = new RocksDbStorageEngine(options);
        await engine.OpenAsync(new RecordingListener(), TimeProvider.System, Ct);
        return engine;
    }

    private static async Task<(int Count, CommitResult Refusal)> FillAsync(
        RocksDbStorageEngine engine
    )
    {
        for (var i = 0; i < 10_000; i++)
        {
            var result = await PutAsync(engine, i);
            if (!result.IsCommitted)
            {
                return (i, result);
            }
        }

        throw new InvalidOperationException("The disk did not become full.");
    }

    /// <summary>Returns the number of attempts until a write succeeds again.</summary>
    private static async Task<int> AttemptsToHealAsync(RocksDbStorageEngine engine)
    {
        for (var i = 1; i <= 600; i++)
        {
            var commit = new Commit();
            commit.Put("healed"u8, "yes"u8);
            if ((await engine.CommitAsync(P, commit, Ct)).IsCommitted)
            {
                return i;
            }

            await Task.Delay(100, Ct);
        }

        return int.MaxValue;
    }

    private static ValueTask<CommitResult> PutAsync(RocksDbStorageEngine engine, int i)
    {
        var value = new byte[20_000];
        new Random(i).NextBytes(value);
        var commit = new Commit();
        commit.Put(Key(i), value);
        return engine.CommitAsync(P, commit, Ct);
    }

    private static async Task AssertAllReadAsync(RocksDbStorageEngine engine, int count)
    {
        var expected = new byte[20_000];
        for (var i = 0; i < count; i++)
        {
            var into = new ArrayBufferWriter<byte>();
            var read = await engine.GetAsync(P, new KvKey(Key(i)), default, into, Ct);
            Assert.True(read.Found, $"value {i} of {count} is missing");
            new Random(i).NextBytes(expected);
            Assert.True(into.WrittenSpan.SequenceEqual(expected));
        }
    }

    private static byte[] Key(int i) =>
        Encoding.UTF8.GetBytes(i.ToString("00000", CultureInfo.InvariantCulture));
}
