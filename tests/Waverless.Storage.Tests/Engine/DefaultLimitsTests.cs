using Waverless.Kv;
using Waverless.Testing.Contracts.Storage;

namespace Waverless.Storage.Engine;

/// <summary>Only the change logs of new partitions have the default limits on size and age.</summary>
public sealed class DefaultLimitsTests : IAsyncDisposable
{
    private static readonly PartitionId P = new("shop", 0);

    private readonly RocksDbPlace _place = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _place.DisposeAsync();

    [FullRunTheory]
    [InlineData("restart", false)]
    [InlineData("restart", true)]
    [InlineData("move", false)]
    [InlineData("move", true)]
    [InlineData("restore", false)]
    [InlineData("restore", true)]
    public async Task A_partition_keeps_the_limits_of_its_release(string passage, bool isEarlier)
    {
        await CreateAsync(isEarlier);

        await using var engine = await OpenAsync(await PassAsync(passage));

        Assert.Equal(!isEarlier, await IsCutBySizeAsync(engine));
        Assert.Equal(!isEarlier, await IsCutByAgeAsync(engine));
        Assert.Empty((await engine.VerifyAsync(Ct)).Defects);
    }

    [FullRunTheory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task An_earlier_partition_gets_only_the_limit_that_the_host_sets(
        bool setsSize,
        bool setsAge
    )
    {
        await CreateAsync(isEarlier: true);

        await using var engine = await OpenAsync(
            "data",
            new()
            {
                ChangeLogBytesMax = setsSize ? 16 << 20 : null,
                HasChangeLogRetention = setsAge,
            }
        );

        Assert.Equal(setsSize, await IsCutBySizeAsync(engine));
        Assert.Equal(setsAge, await IsCutByAgeAsync(engine));
    }

    private static async Task<bool> IsCutBySizeAsync(RocksDbStorageEngine engine)
    {
        var first = await FirstOfLogAsync(engine);
        for (var round = 0; round < 24; round++)
        {
            var commit = new Commit();
            for (byte key = 0; key < 200; key++)
            {
                commit.Put([key], new byte[4_000]);
            }

            await CommitAsync(engine, commit);
        }

        return await FirstOfLogAsync(engine) > first;
    }

    private static async Task<bool> IsCutByAgeAsync(RocksDbStorageEngine engine)
    {
        var first = await FirstOfLogAsync(engine);
        var erasure = new Erasure(ErasureStep.OldChanges, default, long.MaxValue);
        await CommitAsync(engine, erasure.ToCommit());
        return await FirstOfLogAsync(engine) > first;
    }

    private static async Task<ulong> FirstOfLogAsync(RocksDbStorageEngine engine) =>
        (await engine.GetStatisticsAsync(Ct)).Partitions.Single().ChangeLog.First;

    private static async Task CommitAsync(RocksDbStorageEngine engine, Commit commit) =>
        Assert.True((await engine.CommitAsync(P, commit, Ct)).IsCommitted);

    private async Task CreateAsync(bool isEarlier)
    {
        await using var engine = await OpenAsync("data");
        if (isEarlier)
        {
            await EarlierPartition.CreateAsync(engine, P);
        }

        var commit = new Commit();
        commit.Put("second"u8, "2"u8);

        // A node stamps every commit. A restore keeps that time, and 0 would mark a new partition.
        commit.Stamp(default, storeTimeMs: 1_000, catalogVersion: 0);
        await CommitAsync(engine, commit);
    }

    /// <summary>Returns the name of the folder that has the partition afterwards.</summary>
    private async Task<string> PassAsync(string passage)
    {
        if (passage == "restart")
        {
            return "data";
        }

        await using var source = await OpenAsync("data");
        if (passage == "move")
        {
            await using var target = await OpenAsync("other");
            EarlierPartition.Move(source, target, P, _ => true);
        }
        else
        {
            await source.BackupAsync(PathOf("backup"), Ct);
            await StoreBackup.RestoreAsync(
                PathOf("backup"),
                PathOf("other"),
                TimeProvider.System,
                Ct
            );
        }

        return "other";
    }

    private async Task<RocksDbStorageEngine> OpenAsync(string folder, StorageLimits? limits = null)
    {
        var engine = new RocksDbStorageEngine(
            _place.Options() with
            {
                Folder = PathOf(folder),
                Limits = limits ?? new(),
            }
        );
        await engine.OpenAsync(new RecordingListener(), TimeProvider.System, Ct);
        return engine;
    }

    private string PathOf(string folder) => Path.Combine(_place.Folder, folder);
}
