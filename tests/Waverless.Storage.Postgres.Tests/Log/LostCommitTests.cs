using System.Buffers;
using System.Text;
using Waverless.Cluster.Placement;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Kv.Transfer;
using Waverless.Testing.Contracts.Storage;

namespace Waverless.Storage.Postgres.Log;

/// <summary>The database returns to an earlier state, without a restart of its server.</summary>
public sealed class LostCommitTests : IAsyncDisposable
{
    private const int Keys = 12;

    private const string Backup = """
        DROP TABLE IF EXISTS old_partition, old_log, old_record;
        CREATE TABLE old_partition AS TABLE wv_partition;
        CREATE TABLE old_log AS TABLE wv_log;
        CREATE TABLE old_record AS TABLE wv_record;
        """;

    private const string Restore = """
        DELETE FROM wv_partition; DELETE FROM wv_log; DELETE FROM wv_record;
        INSERT INTO wv_partition OVERRIDING SYSTEM VALUE TABLE old_partition;
        INSERT INTO wv_log TABLE old_log;
        INSERT INTO wv_record TABLE old_record;
        """;

    private static readonly PartitionId Shop = new("shop", 0);

    private readonly PostgresPlace _place = new();
    private readonly string _folder = Directory.CreateTempSubdirectory("waverless-lost-").FullName;

    public static TheoryData<int> Seeds => [.. TestSeed.Range(DeepRun.Choose(1, 8))];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        await _place.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [FullRunTheory]
    [MemberData(nameof(Seeds))]
    public async Task A_start_from_a_copy_equals_a_start_from_the_database(int seed)
    {
        var random = new Random(seed);
        await OwnAsync(keeps: false, writes: 1);
        for (var round = 0; round < 8; round++)
        {
            var (isFollower, isLost, isOldRelease) = (
                (round & 1) != 0,
                (round & 2) != 0,
                (round & 4) != 0
            );
            var writes = random.Next(1, 4);
            var isBackupEarly = random.Next(2) == 0;
            await SqlAsync(Backup);
            await OwnAsync(keeps: !isFollower, writes, isBackupEarly ? null : Backup);
            if (isFollower)
            {
                var (follower, heads) = await OpenAsync(keeps: true, checkpointEntries: 100);
                Assert.True(await ((ILoggedEngine)follower).Replicas!.FollowAsync(heads[0], Ct));
                await follower.DisposeAsync();
            }

            await SqlAsync((isLost ? Restore : "") + Backup);
            await OwnAsync(keeps: false, writes + random.Next(-1, 3));
            if (isOldRelease)
            {
                await SqlAsync(
                    """
                    DELETE FROM wv_record WHERE partition = 0;
                    INSERT INTO wv_record SELECT * FROM old_record WHERE partition = 0
                    """
                );
            }

            var fromCopy = await OwnAsync(keeps: true, writes: 0);
            Assert.Equal((round, await OwnAsync(keeps: false, writes: 0)), (round, fromCopy));
        }

        async Task<string> OwnAsync(bool keeps, int writes, string? afterLoad = null)
        {
            var (opened, heads) = await OpenAsync(keeps, random.Next(4) == 0 ? 3 : 100);
            await using var engine = opened;
            foreach (var head in heads)
            {
                await ((ILoggedEngine)engine).LoadAsync(head, Ct);
            }

            if (afterLoad is not null)
            {
                await SqlAsync($"BEGIN ISOLATION LEVEL REPEATABLE READ; {afterLoad} COMMIT");
            }

            for (var i = 0; i < writes; i++)
            {
                var commit = new Commit();
                commit.Put(
                    Encoding.UTF8.GetBytes($"k{random.Next(Keys)}"),
                    Encoding.UTF8.GetBytes($"{random.Next()}")
                );
                Assert.True((await engine.CommitAsync(Shop, commit, Ct)).IsCommitted);
            }

            var values = new ArrayBufferWriter<byte>();
            for (var key = 0; key < Keys; key++)
            {
                await engine.GetAsync(Shop, $"k{key}", default, values, Ct);
                values.Write(","u8);
            }

            return Encoding.UTF8.GetString(values.WrittenSpan);
        }
    }

    [FullRunTheory]
    [ExpectsLog(LogId.CommitsLost)]
    [InlineData("UPDATE wv_node SET beat = 0")]
    [InlineData(
        "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'lossy'"
    )]
    public async Task An_owner_drops_lost_commits_and_partitions_without_a_further_write(
        string sign
    )
    {
        await using var host = await PostgresHost.StartAsync(
            $"{_place.Database};Application Name=lossy"
        );
        var (shop, mail) = (host.Store("shop"), host.Store("mail"));
        await shop.SetTextAsync("note", "kept", ct: Ct);
        await shop.SetTextAsync("note", "lost", ct: Ct);
        await mail.SetTextAsync("note", "lost", ct: Ct);

        await SqlAsync(
            """
            DELETE FROM wv_partition WHERE app = 'mail';
            DELETE FROM wv_log WHERE position('lost' IN batch) > 0
            """
        );
        await SqlAsync(sign);

        await Eventually.HoldsAsync(HasDroppedAsync);
        Assert.True((await shop.SetTextAsync("note", "new", ct: Ct)).IsCommitted);
        Assert.True((await mail.SetTextAsync("note", "new", ct: Ct)).IsCommitted);

        async Task<bool> HasDroppedAsync()
        {
            try
            {
                return await shop.GetTextAsync("note", ct: Ct) == "kept"
                    && await mail.GetTextAsync("note", ct: Ct) is null;
            }
            catch (StorageException e) when (e.Error == StorageError.Unavailable)
            {
                // The node has dropped the partition during the read.
                return false;
            }
        }
    }

    [FullRunFact]
    public async Task A_discarded_copy_leaves_no_file()
    {
        var (first, _) = await OpenAsync(keeps: true, checkpointEntries: 100);
        var commit = new Commit();
        commit.Put("k"u8.ToArray(), "erased"u8.ToArray());
        Assert.True((await first.CommitAsync(Shop, commit, Ct)).IsCommitted);
        await first.DisposeAsync();
        var files = new DirectoryInfo(Path.Combine(_folder, "kept")).GetFiles("*.sst");
        Assert.NotEmpty(files);
        await SqlAsync("DELETE FROM wv_record WHERE key LIKE 'epoch/%'");

        var (opened, heads) = await OpenAsync(keeps: true, checkpointEntries: 100);
        await using var second = opened;
        await ((ILoggedEngine)second).LoadAsync(heads[0], Ct);

        await Eventually.HoldsAsync(() =>
            !files.Any(file => File.Exists(Path.Combine(_folder, "own", file.Name)))
        );
    }

    [Fact]
    public async Task A_checkpoint_does_not_build_on_lost_writes()
    {
        var log = await _place.OpenLogAsync();
        var head = await log.OpenAsync(Shop, new LogStart(1, 0, default), Ct);
        await log.AppendAsync(head, 0, 1, "1"u8.ToArray(), null);
        await log.AppendAsync(head, 1, 2, "2"u8.ToArray(), null);
        await SqlAsync(Backup);
        Assert.True(await log.CheckpointAsync(head, 1, []));
        await SqlAsync(Restore);
        Assert.False(await log.CheckpointAsync(head, 2, []));

        var range = new MovedRecord("a"u8.ToArray(), null, "b"u8.ToArray());
        var writer = (await CheckpointWriter.BeginAsync(_place.Connections.Checkpoints, head))!;
        foreach (var sql in new[] { Backup, Restore, "SELECT" })
        {
            await writer.AddAsync(range);
            await SqlAsync(sql);
        }

        Assert.False(await writer.CompleteAsync(2));
        Assert.True(await log.CheckpointAsync(head, 1, [range, range]));
        await SqlAsync("DELETE FROM wv_log");
        Assert.False(await log.CheckpointAsync(head, 2, []));
    }

    private async Task<(IStorageEngine Engine, IReadOnlyList<LogHead> Heads)> OpenAsync(
        bool keeps,
        int checkpointEntries
    )
    {
        var log = await _place.OpenLogAsync();
        IStorageEngine engine = keeps
            ? new RocksDbStorageEngine(
                new RocksDbStorageOptions { Folder = Path.Combine(_folder, "own") }
            )
            : new MemoryStorageEngine(new StorageLimits());
        ((ILoggedEngine)engine).UseLog(
            new LogSource
            {
                Log = log,
                CheckpointEntries = checkpointEntries,
                KeptFolder = Path.Combine(_folder, "kept"),
            }
        );
        await engine.OpenAsync(new RecordingListener(), TimeProvider.System, Ct);
        return (engine, await log.FindAsync([PartitionOwners.ShardOf(Shop)], Ct));
    }

    private Task<object?> SqlAsync(string sql) => SqlDatabase.RunAsync(_place.Database, sql);
}
