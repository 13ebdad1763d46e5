using Waverless.Events;
using Waverless.Kv;
using Waverless.Maintenance;
using Waverless.Testing.Contracts.Storage;

namespace Waverless.Storage.Engine;

public sealed class ChangeLogSizeTests
{
    private const long MiB = 1024 * 1024;

    private static readonly PartitionId P = new("shop", 0);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [FullRunTheory]
    [InlineData(false, null, null, 13, 16)]
    [InlineData(false, null, 20 * MiB, 13, 16)]
    [InlineData(false, 64 * MiB, MiB, 22, 24)]
    [InlineData(false, 2 * MiB, null, 1, 2)]
    [InlineData(true, null, null, 22, 24)]
    [InlineData(true, null, MiB, 13, 16)]
    [InlineData(true, null, 20 * MiB, 17, 20)]
    [InlineData(true, 64 * MiB, MiB, 22, 24)]
    [InlineData(true, 2 * MiB, null, 1, 2)]
    public async Task Without_a_size_a_new_log_has_16_MiB_and_an_earlier_log_its_quota(
        bool isEarlier,
        long? max,
        long? quota,
        int low,
        int high
    )
    {
        var disk = new MemoryDisk();
        if (isEarlier)
        {
            await using var engine = await OpenAsync(new(), disk);
            await EarlierPartition.CreateAsync(engine, P);
        }

        for (var start = 1; start <= 3; start++)
        {
            await using var engine = await OpenAsync(new() { ChangeLogBytesMax = max }, disk);
            for (var round = 0; round < 100; round++)
            {
                var commit = new Commit();
                for (byte key = 0; key < 20; key++)
                {
                    commit.Put([key], new byte[4_000]);
                }

                commit.Quota((ulong)(quota ?? long.MaxValue), 100);
                await CommitAsync(engine, commit);
            }

            Assert.InRange(
                (await LogOfAsync(engine)).Size.Bytes,
                start == 3 ? low * MiB : 0,
                high * MiB
            );
            Assert.Empty((await engine.VerifyAsync(Ct)).Defects);
        }
    }

    [Theory]
    [InlineData(999, 1, 6)]
    [InlineData(2_000, 2, 7)]
    [InlineData(9_000, 4, 7)]
    public async Task Old_commits_are_removed_except_for_the_last_changes(
        ulong untilMs,
        ulong first,
        ulong last
    )
    {
        await using var engine = await OpenAsync(new(), new());
        for (var second = 1; second <= 6; second++)
        {
            var commit = new Commit();
            commit.Put("k"u8, "v"u8, second % 2 == 1 ? KeyArea.Data : KeyArea.System);
            commit.Stamp(default, second * 1_000, 0);
            await CommitAsync(engine, commit);
        }

        for (var pass = 0; pass < 2; pass++)
        {
            await CommitAsync(
                engine,
                new Erasure(ErasureStep.OldChanges, default, untilMs).ToCommit()
            );
            var log = await LogOfAsync(engine);
            Assert.Equal((first, last), (log.First, log.Last));
        }
    }

    [Fact]
    public async Task A_run_that_fails_after_an_erasure_does_not_store_the_value_again()
    {
        await using var engine = await OpenAsync(new(), new());
        var record = new EventRecord
        {
            Kind = EventKind.KeySet,
            Key = "k"u8.ToArray(),
            Payload = "secret"u8.ToArray(),
            Flags = EventFlags.HasValue,
        };
        var (add, bury) = (new Commit(), new Commit());
        add.AddEvent(EventCondition.Always, default, null, "f"u8, EventState.Ready, 0, 0, record);
        add.AddEvent(
            EventCondition.Always,
            default,
            new("other", 0),
            "f"u8,
            EventState.Ready,
            0,
            0,
            record
        );
        bury.Bury("f"u8, EventState.Ready, new(0, 0, 1, 0), record);

        await CommitAsync(engine, add);
        await CommitAsync(engine, add);
        await CommitAsync(engine, new Erasure(ErasureStep.Events, "k", Until: 1).ToCommit());
        await CommitAsync(engine, bury);

        Assert.Equal([0], await LengthsAsync(new("f", EventState.Dead)));
        Assert.Equal([6], await LengthsAsync(new("f", EventState.Ready)));
        Assert.Equal([0, 6], await LengthsAsync(new("", EventState.Outbox)));

        async Task<IEnumerable<int>> LengthsAsync(EventQuery query) =>
            from stored in await engine.ReadEventsAsync(P, query, default, 9, Ct)
            select EventRecord.Decode(stored.Record.Span)!.Payload.Length;
    }

    private static async Task<MemoryStorageEngine> OpenAsync(StorageLimits limits, MemoryDisk disk)
    {
        var engine = new MemoryStorageEngine(limits, disk);
        await engine.OpenAsync(new RecordingListener(), TimeProvider.System, Ct);
        return engine;
    }

    private static async Task CommitAsync(MemoryStorageEngine engine, Commit commit) =>
        Assert.True((await engine.CommitAsync(P, commit, Ct)).IsCommitted);

    private static async Task<ChangeLogStatistics> LogOfAsync(MemoryStorageEngine engine) =>
        (await engine.GetStatisticsAsync(Ct)).Partitions.Single().ChangeLog;
}
